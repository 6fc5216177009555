/** Tests the exports and types of the oldest and the newest release. */
import { testExports } from "./package_checks.ts";

testExports("long");
