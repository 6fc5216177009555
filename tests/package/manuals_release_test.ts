/**
 * Tests the manuals' examples of the releases that `exports_long_test.ts` and
 * `package_long_test.ts` leave out.
 */
import { join } from "node:path";
import { withDirectory } from "../support/live_cluster.ts";
import { breakDenoConfig, install, packed } from "./installed_package.ts";
import { installForExamples, runsReleasedExamples } from "./installed_testing.ts";
import { compilesExamples, runsReleasedClients } from "./manual_examples.ts";
import { installExports } from "./user_project.ts";

Deno.test("exports: the releases' examples work", (t) =>
  withDirectory(async (project) => {
    await installExports(project);
    await runsReleasedClients(t, project, "release");
    await t.step("the manuals' examples compile", () => compilesExamples(project, "release"));
  }));

Deno.test("package: the releases' examples run", () =>
  withDirectory(async (root) => {
    const project = await install(join(root, "from file"), (await packed()).file, "project");
    await breakDenoConfig(project);
    await installForExamples(project);
    await runsReleasedExamples(project, "release");
  }));
