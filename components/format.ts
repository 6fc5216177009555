export * from "../lib/text/format.ts";
