/**
 * Checks the Dockerfile and the systemd unit with the tools for their formats. This needs
 * `systemd-analyze`.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { validate } from "dockerfile-utils";
import { VERSION } from "../../nodes/system/version.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { broken, deployFile, verdictOf } from "./deploy_files.ts";

Deno.test("deploy: dockerfile-utils accepts the container file, and no broken copy", () => {
  const file = deployFile("Dockerfile");
  const findings = (text: string) => validate(text).map(({ message }) => message).join("\n");
  assert.deepEqual(validate(file), []);
  assert.match(findings(broken(file, "EXPOSE 9101", "EXPOSE http")), /http/);
  assert.match(findings(broken(file, "--from=", "--form=")), /form/);
});

Deno.test("deploy: systemd-analyze accepts the unit, and no broken copy", () =>
  withDirectory(async (directory) => {
    const verify = async (unit: string) => {
      const path = join(directory, "dynamo.service");
      // systemd-analyze requires the unit's program to exist, so `true` replaces `dynamo`.
      await Deno.writeTextFile(path, broken(unit, "ExecStart=dynamo", "ExecStart=true"));
      return await verdictOf("systemd-analyze", ["verify", path]);
    };
    const unit = deployFile("systemd/dynamo.service");
    // The output is checked too, because systemd-analyze exits with 0 even for an unknown key.
    assert.deepEqual(await verify(unit), { success: true, output: "" });
    assert.match((await verify(broken(unit, "UMask", "UMasc"))).output, /UMasc/);
    assert.match((await verify(broken(unit, "=on-failure", "=often"))).output, /often/);
    const forced = "RestartForceExitStatus=SIGHUP";
    assert.match((await verify(broken(unit, forced, `${forced}P`))).output, /SIGHUPP/);
  }));

Deno.test("deploy: the files name this version's package and image", () => {
  for (const name of ["Dockerfile", "compose.yaml", "kubernetes/statefulset.yaml"]) {
    const versions = deployFile(name).match(/(?<=dynamo-simulator[:-])\d+\.\d+\.\d+/g);
    assert.deepEqual(new Set(versions), new Set([VERSION]), name);
  }
});

Deno.test("the citation and the page on installing name this version", () => {
  for (const name of ["../CITATION.cff", "../docs/install.md"]) {
    const versions = deployFile(name).match(/(?<=^version: |dynamo-simulator-)\d+\.\d+\.\d+/gm);
    assert.deepEqual(new Set(versions), new Set([VERSION]), name);
  }
});
