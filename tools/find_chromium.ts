/** Finds Chromium: the one in `CHROMIUM_PATH`, or the first known one on PATH. */
import { isAbsolute, join } from "node:path";
import { operatingSystem } from "../nodes/system/operating_system.ts";

/**
 * The browsers to look for, in order. The headless shell comes first, because it is the smallest
 * and starts fastest.
 */
const PROGRAMS: readonly string[] = [
  "chromium-headless-shell",
  "chromium",
  "chromium-browser",
  "google-chrome",
  "google-chrome-stable",
  "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
  "/Applications/Chromium.app/Contents/MacOS/Chromium",
  "C:/Program Files/Google/Chrome/Application/chrome.exe",
  "C:/Program Files (x86)/Microsoft/Edge/Application/msedge.exe",
];

/** Returns the path of Chromium, or null if none is installed. */
export async function findChromium(): Promise<string | null> {
  const given = Deno.env.get("CHROMIUM_PATH");
  if (given !== undefined && given !== "") return given;
  const { pathDelimiter, programSuffix } = operatingSystem();
  const directories = (Deno.env.get("PATH") ?? "").split(pathDelimiter).filter((path) =>
    path !== ""
  );
  for (const program of PROGRAMS) {
    const paths = isAbsolute(program)
      ? [program]
      : directories.map((directory) => join(directory, program + programSuffix));
    for (const path of paths) {
      if (await isFile(path)) return path;
    }
  }
  return null;
}

export async function isFile(path: string): Promise<boolean> {
  try {
    return (await Deno.stat(path)).isFile;
  } catch {
    return false;
  }
}
