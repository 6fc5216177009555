/**
 * Tells the test runner which tests are CPU-bound and which take longest. Maintain these lists from
 * the times that the runner prints.
 */

/**
 * The path prefixes of CPU-bound tests. They need no share of the ports, start no browser, and have
 * no deadlines, so they can run at a low priority.
 */
export const COMPUTING: readonly string[] = [
  "lib/",
  "islands/",
  "components/",
  "contract/",
  "nodes/codec/guards_long_test.ts",
  "nodes/globals/processes_long_test.ts",
  "nodes/globals/unfaulted_long_test.ts",
  "nodes/globals/wrong_merges_long_test.ts",
  "nodes/storage/",
  "server/pages/",
  "tools/mutate",
  "tools/yardstick/",
  "cli/bench/",
  "cli/choose_long_test.ts",
  "cli/exercise/ladder_test.ts",
  "cli/exercise_long_test.ts",
  "cli/experiment/",
  "cli/fuzz/",
  "cli/grade_files_release_test.ts",
  "cli/pbs_test.ts",
  "cli/simulate_long_test.ts",
  "tests/core/",
  "tests/course/lesson_pictures_test.ts",
  "tests/course/lesson_player_test.ts",
  "tests/docs/lab_long_test.ts",
  "tests/laws/",
  "tests/package/application_release_test.ts",
  "tests/package/packed_files_long_test.ts",
  "tests/project/",
  "tests/released/experiments_",
  "tests/released/messages_",
  "tests/released/migration_",
  "tests/released/work_",
  "tests/simulator/overload_",
  "tests/simulator/porcupine_long_test.ts",
  "tests/simulator/simulated_storage_test.ts",
  "tests/simulator/snapshots_test.ts",
];

/**
 * The slowest tests, which start first, in this order. A file gets a batch of its own, and a folder
 * means the batch of its unit tests. Each group is sorted by duration.
 */
export const LONGEST: readonly string[] = [
  // Long and release tests that mostly wait, and take about a minute of wall time or more.
  "tests/package/package_long_test.ts",
  "tests/released/upgrade_long_test.ts",
  "tests/docs/commands_long_test.ts",
  "tests/course/lessons_page_long_test.ts",
  "tests/operations/prometheus_overdue_long_test.ts",
  "cli/choose_verify_release_test.ts",
  "tests/recovery/recovery_long_test.ts",
  "tests/recovery/advice_long_test.ts",
  "tests/laboratory/stage_page_long_test.ts",
  "tests/operations/operator_acts_long_test.ts",
  "tests/network/network_long_test.ts",
  "tests/dashboard/membership_long_test.ts",
  "tests/dashboard/experiments_release_test.ts",
  "tests/package/offline_long_test.ts",
  "tests/dashboard/looks_release_test.ts",
  "cli/grade_long_test.ts",
  "tests/released/data_long_test.ts",
  "tests/course/lesson_pictures_page_long_test.ts",
  "tests/laboratory/site_long_test.ts",
  "tests/operations/prometheus_alerts_long_test.ts",
  "tests/operations/erasing_long_test.ts",
  "tests/operations/autoscale_release_test.ts",
  "tests/laboratory/workbench_page_long_test.ts",
  "tests/deploy/deploy_long_test.ts",
  "tests/package/exports_long_test.ts",
  "tests/package/old_runtimes_long_test.ts",
  "cli/bench_release_test.ts",
  "cli/soak_long_test.ts",
  // CPU-bound files that take about 40 s of CPU time or more.
  "islands/stage/why_is_true_release_test.ts",
  "tests/package/application_release_test.ts",
  "lib/simulation/mutants/mutants_long_test.ts",
  "lib/simulation/world/background_long_test.ts",
  "lib/experiments/catalogue/catalogue_long_test.ts",
  "cli/grade_files_release_test.ts",
  "lib/simulation/explore/explore_long_test.ts",
  "lib/simulation/scenario/swarm_long_test.ts",
  "tests/released/work_long_test.ts",
  "tests/project/plain_deno_test_long_test.ts",
  "cli/simulate_long_test.ts",
  "tests/simulator/overload_recovery_long_test.ts",
  "tests/laws/laws_long_test.ts",
  // Folders of unit tests: first those that mostly wait, then the CPU-bound ones.
  "nodes/rpc/",
  "nodes/rest/",
  "lib/simulation/",
  "lib/experiments/",
  "islands/stage/",
  "nodes/storage/",
  "lib/choose/",
  "lib/own_code/",
  "lib/dynamo/",
];
