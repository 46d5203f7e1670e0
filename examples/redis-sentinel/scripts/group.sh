# Read by the other scripts.
# shellcheck shell=sh

name=$(hostname)
# For example redis-0.redis.default.svc.cluster.local
me=$(grep -o -m 1 "$name\.[^[:space:]]*" /etc/hosts)
first=${name%-*}-0.${me#*.}
# Sentinel keeps in this file who it is and whom it knows.
state=/data/sentinel/sentinel.conf
# shellcheck disable=SC2034 # used by the other scripts
password=$(printf %s "$REDISCLI_AUTH" | sed 's/[\\"]/\\&/g')

# Asks the sentinels of the other Pods, until one answers. The one of this Pod may have slept through a change.
ask() {
  for number in 0 1 2 3 4 5 6; do
    other=${name%-*}-$number.${me#*.}
    if [ "$other" != "$me" ] && timeout 1 redis-cli -e -h "$other." -p 26379 --raw "$@" 2>/dev/null; then return; fi
  done
  return 1
}

# Prints the name of the master. No sentinel answers when all Pods start at once.
find_master() {
  master=$(ask sentinel get-master-addr-by-name main | head -n 1)
  [ -n "$master" ] || master=$(sed -n 's/^sentinel monitor main \([^ ]*\) .*/\1/p' $state 2>/dev/null || true)
  echo "${master:-$first}"
}
