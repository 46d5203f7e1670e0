import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Browser, chromium } from "playwright-core";
import { obtainPackages } from "../../../packaging/upstream/obtain-packages.ts";

/** Chromium with all of its libraries except the C library, and fonts, so that pictures look the same on all machines. */
const wish = {
  suites: ["bookworm"],
  minimum: "120~",
  packages: [
    ...["chromium", "chromium-common", "fonts-dejavu-core", "fonts-inter", "fonts-jetbrains-mono", "libasound2"],
    ...["libasyncns0", "libatk-bridge2.0-0", "libatk1.0-0", "libatspi2.0-0", "libavahi-client3", "libavahi-common3"],
    ...["libblkid1", "libbrotli1", "libbsd0", "libcairo2", "libcap2", "libcom-err2", "libcups2", "libdatrie1"],
    ...["libdav1d6", "libdbus-1-3", "libdouble-conversion3", "libdrm2", "libexpat1", "libffi8", "libflac12"],
    ...["libfontconfig1", "libfreetype6", "libfribidi0", "libgbm1", "libgcc-s1", "libgcrypt20", "libglib2.0-0"],
    ...["libgmp10", "libgnutls30", "libgpg-error0", "libgraphite2-3", "libgssapi-krb5-2", "libharfbuzz-subset0"],
    ...["libharfbuzz0b", "libhogweed6", "libidn2-0", "libjpeg62-turbo", "libk5crypto3", "libkeyutils1", "libkrb5-3"],
    ...["libkrb5support0", "liblcms2-2", "liblz4-1", "liblzma5", "libmd0", "libminizip1", "libmount1", "libmp3lame0"],
    ...["libmpg123-0", "libnettle8", "libnspr4", "libnss3", "libogg0", "libopenh264-7", "libopenjp2-7", "libopus0"],
    ...["libp11-kit0", "libpango-1.0-0", "libpcre2-8-0", "libpixman-1-0", "libpng16-16", "libpulse0", "libselinux1"],
    ...["libsndfile1", "libstdc++6", "libsystemd0", "libtasn1-6", "libthai0", "libudev1", "libunistring2"],
    ...["libvorbis0a", "libvorbisenc2", "libwayland-server0", "libx11-6", "libxau6", "libxcb-render0", "libxcb-shm0"],
    ...["libxcb1", "libxcomposite1", "libxdamage1", "libxdmcp6", "libxext6", "libxfixes3", "libxi6", "libxkbcommon0"],
    ...["libxnvctrl0", "libxrandr2", "libxrender1", "libzstd1", "zlib1g"],
  ],
};

/** Starts Chromium from Debian's packages, which are downloaded once. Nothing is installed on the machine. */
export async function startChromium(): Promise<Browser> {
  const root = await obtainChromium();
  const libraries = ["usr/lib", "lib"].map((folder) => join(root, folder, multiarch()));
  const env = {
    ...process.env,
    LD_LIBRARY_PATH: [...libraries, join(root, "usr/lib", multiarch(), "pulseaudio")].join(":"),
    FONTCONFIG_FILE: join(root, "fonts.conf"),
  };
  return chromium.launch({ executablePath: join(root, "usr/lib/chromium/chromium"), env });
}

function obtainChromium(): Promise<string> {
  return obtainPackages("chromium", wish, async ({ debian, directory, root }) => {
    const { version } = await debian.unpack(wish, directory);
    await mkdir(join(directory, "font-cache"));
    await writeFile(join(directory, "fonts.conf"), fontConfiguration(root));
    return version;
  });
}

function multiarch(): string {
  return process.arch === "arm64" ? "aarch64-linux-gnu" : "x86_64-linux-gnu";
}

function fontConfiguration(root: string): string {
  const choose = (family: string, font: string): string =>
    `<match><test name="family"><string>${family}</string></test><edit name="family" mode="assign" binding="strong"><string>${font}</string></edit></match>`;
  return [
    '<?xml version="1.0"?><!DOCTYPE fontconfig SYSTEM "fonts.dtd"><fontconfig>',
    `<dir>${root}/usr/share/fonts</dir><cachedir>${root}/font-cache</cachedir>`,
    choose("system-ui", "Inter"),
    choose("ui-monospace", "JetBrains Mono"),
    "</fontconfig>",
  ].join("\n");
}
