/** Mutants of requests: forwards, quorums, replies, timers and failure detection. */
import { heartbeatsImpatient, lateMeansAbsent, patienceEndless } from "./core_mutants.ts";
import {
  budgetStarvesQuorum,
  forwardedToFrozen,
  fullAndFrozen,
  fullDiskCoordinates,
  hedgesUnlimited,
  oneFullDisk,
} from "./availability_mutants.ts";
import type { Mutant } from "./mutant.ts";
import {
  deleteReadsWith,
  failureCalledCertain,
  failuresSwallowed,
  fallbacksUnused,
  forwardRetried,
  gossipSilenced,
  quorumIgnored,
  requestIdsForgotten,
  timersLost,
} from "./node_mutants.ts";
import { deletesBehindACut } from "./scenarios.ts";

export const REQUEST_MUTANTS: readonly Mutant[] = [
  {
    name: "forward-retried",
    about:
      "a forwarded write whose call was interrupted is sent to another node, though it may have " +
      "arrived",
    story: "MongoDB 4.2.6 executed operations twice because of its own retries (Jepsen, 2020)",
    caughtBy: "unique-dots",
    seeds: 200,
    limits: { kinds: ["crash", "kill", "restart"] },
    createHook: forwardRetried,
  },
  {
    name: "request-ids-forgotten",
    about: "a coordinator does not recognise the duplicate of a forwarded write",
    story: "a Kafka producer that retried could write a message twice. Since 0.11 it can give " +
      "every message a sequence number to prevent this (KIP-98)",
    caughtBy: "unique-dots",
    seeds: 200,
    limits: { kinds: ["duplicate"] },
    createHook: requestIdsForgotten,
  },
  {
    name: "failure-called-certain",
    about: "a write that some replica may have stored is reported as definitely failed",
    story:
      "a client that relies on this retries a write that may have taken effect. FoundationDB " +
      "has a special error for this case, commit_unknown_result",
    caughtBy: "honest-replies",
    seeds: 20,
    createHook: failureCalledCertain,
  },
  {
    name: "quorum-ignored",
    about: "a read returns after the first answer, whatever R is",
    story: "MongoDB answered reads from any node that believed it was primary, without asking a " +
      "majority. The results were stale, or were of writes that were later rolled back (Jepsen, " +
      "2015)",
    caughtBy: "quorum-reads",
    seeds: 200,
    createHook: quorumIgnored,
  },
  {
    name: "late-means-absent",
    about: "a read that asks R replicas takes a late one for empty, and does not ask the next",
    story: "a read that asks only R replicas has no answer to spare. If silence counts as one, " +
      "the read may never meet a replica that has the latest write",
    caughtBy: "quorum-reads",
    seeds: 200,
    limits: { readFanout: "quorum" },
    createHook: lateMeansAbsent,
  },
  {
    name: "delete-reads-one",
    about: "a delete without a context removes what one replica has, whatever R is",
    story:
      "Cassandra's distributed deletes work with one tombstone that covers all earlier writes. A " +
      "store with siblings has no such order, so a delete removes only what it has read",
    caughtBy: "blind-deletes",
    seeds: 400,
    createHook: deleteReadsWith({ r: 1, pr: 0 }),
  },
  {
    name: "delete-reads-stand-ins",
    about: "a delete without a context counts stand-ins towards R",
    story: "An owner that was cut off from a put, and an empty stand-in, find nothing to delete. " +
      "The client is told that the key is deleted, and the value stays",
    caughtBy: "blind-deletes",
    seeds: 1,
    scenario: deletesBehindACut,
    createHook: deleteReadsWith({ pr: 0 }),
  },
  {
    name: "patience-endless",
    about: "a replica with a slow disk is waited for until the put's timeout",
    story: "major outages of clouds tend to come from subtle faults, such as slowness, which " +
      "failure detectors may not notice (Huang et al., Gray Failure, HotOS 2017)",
    caughtBy: "always-writeable",
    seeds: 100,
    limits: { kinds: ["disk-slow"], calm: true },
    createHook: patienceEndless,
  },
  {
    name: "heartbeats-impatient",
    about: "time without heartbeats is counted in too short an interval",
    story:
      "this project's detector counted in the sender's interval only, while heartbeats came through " +
      "nodes with longer ones: in a cluster of 20 without any failure, nodes suspected each other " +
      "every second",
    caughtBy: "calm-suspicions",
    seeds: 50,
    limits: { kinds: [], calm: true },
    createHook: heartbeatsImpatient,
  },
  {
    name: "fallbacks-unused",
    about: "no fallback accepts a write for a primary that is down",
    story:
      "if two of three replicas are down, no write to the key succeeds. Amazon could not accept " +
      "that for its shopping cart, and built Dynamo (SOSP 2007, section 1)",
    caughtBy: "always-writeable",
    seeds: 200,
    limits: { kinds: ["crash"], calm: true },
    createHook: fallbacksUnused,
  },
  {
    name: "full-disk-coordinates",
    about: "a put fails when the disk of its coordinator is full",
    story:
      "this project had the bug. One full disk among four nodes failed puts that were sent to " +
      "healthy nodes, because these forwarded them to the full one",
    caughtBy: "always-writeable",
    seeds: 1,
    scenario: oneFullDisk,
    createHook: fullDiskCoordinates,
  },
  {
    name: "forwarded-to-frozen",
    about: "a put is forwarded to an owner that is believed down",
    story:
      "a frozen process accepts connections and answers nothing. A write that was sent to it " +
      "cannot be tried elsewhere, so each one waits for its whole timeout",
    caughtBy: "always-writeable",
    seeds: 1,
    scenario: fullAndFrozen,
    createHook: forwardedToFrozen,
  },
  {
    name: "budget-starves-quorum",
    about: "a budget for extra work also drops the stand-ins that a put needs for W",
    story:
      "many silent peers are a sign of overload, but also of a partition. A store that saves " +
      "work whenever it sees them refuses the very writes that sloppy quorums exist for",
    caughtBy: "always-writeable",
    seeds: 200,
    limits: { kinds: ["partition"], calm: true },
    createHook: budgetStarvesQuorum,
  },
  {
    name: "hedges-unlimited",
    about: "every late replica gets a stand-in, even when all replicas are late",
    story:
      "this project had the bug. After a spike of ten seconds, stand-ins and their hints kept " +
      "ten simulated nodes overloaded for good, at a load that they had served with ease",
    caughtBy: "overload-ends",
    seeds: 20,
    limits: { style: "overload" },
    createHook: hedgesUnlimited,
  },
  {
    name: "failures-swallowed",
    about: "a client whose request has failed gets no answer",
    story:
      "in September 2015 DynamoDB's storage servers did not get their membership data in time " +
      "and retried. The retries overloaded the metadata service, so that it could not answer " +
      "other requests",
    caughtBy: "answers-in-time",
    seeds: 200,
    createHook: failuresSwallowed,
  },
  {
    name: "timers-lost",
    about: "no timer fires, so requests wait for silent replicas for ever",
    story:
      "connections that leaked after one unhandled exception, and calls that waited for a free " +
      "one without a timeout, grounded an airline: the first case study in Nygard's Release It!",
    caughtBy: "bounds",
    seeds: 200,
    createHook: timersLost,
  },
  {
    name: "gossip-silenced",
    about: "no gossip arrives, so nodes believe that live nodes are down",
    story:
      "in July 2008 one corrupt bit in gossip messages took S3 down. Its servers were so busy " +
      "gossiping about failures that they served no requests",
    caughtBy: "convergence",
    seeds: 20,
    limits: { kinds: [] },
    createHook: gossipSilenced,
  },
];
