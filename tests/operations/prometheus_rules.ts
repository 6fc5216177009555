/**
 * Provides the shipped alert rules, and checks whether the programs that test them are installed.
 */
import { fileURLToPath } from "node:url";

export const RULES_DIRECTORY = fileURLToPath(new URL("../../deploy/prometheus/", import.meta.url));
export const RULES_TEXT = Deno.readTextFileSync(`${RULES_DIRECTORY}alerts.yml`);
export const RULES = RULES_TEXT.split("- alert: ").slice(1).map((rule) => ({
  name: rule.slice(0, rule.indexOf("\n")),
  severity: /severity: (\w+)/.exec(rule)?.[1],
}));

export function hasProgram(name: "prometheus" | "promtool"): boolean {
  try {
    return new Deno.Command(name, { args: ["--version"] }).outputSync().success;
  } catch {
    console.warn(`NOT TESTED: ${name} is missing. Debian has it in the package prometheus.`);
    return false;
  }
}
