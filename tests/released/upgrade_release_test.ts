/** Upgrades under load from the older releases. `upgrade_long_test.ts` has the latest one. */
import { LATEST, type Release, releasesFrom } from "./released.ts";
import { testHints, testUpgrade } from "./rolling_upgrade.ts";

const isOlder = (release: Release) => release !== LATEST;

// The first release is skipped: it has a different protocol, and cannot be upgraded node by node.
releasesFrom("04a3087").filter(isOlder).forEach(testUpgrade);
releasesFrom("e82594cd").filter(isOlder).forEach(testHints);
