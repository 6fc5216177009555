/**
 * Carries all messages: requests, answers, and reports of failed calls. It routes answers back,
 * handles messages whose receiver is gone, and makes the copies that a faulty network makes.
 */
import { PEER_METHODS } from "../../dynamo/peer_methods.ts";
import type { AdminReply } from "../../dynamo/types/admin.ts";
import type { ClientReply, ClientRequest } from "../../dynamo/types/client_messages.ts";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { PeerReply } from "../../dynamo/types/peer_messages.ts";
import type { MessageLeg } from "../../random/latency.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { CLIENTS } from "../../faults/faults.ts";
import type { InTransit } from "../../faults/link_rules.ts";
import { heldCall } from "../faults/holds.ts";
import type { Machine, Route } from "./machine.ts";
import type { Network } from "../../faults/network.ts";
import { ANY_BOOT, type ClientOutcome, type Delivery, type Packet } from "./tasks.ts";
import type { TracedMessage } from "./tracer.ts";
import type { World } from "./world.ts";
import type { ListRequest } from "../../dynamo/types/listing.ts";

export class MessageRouter {
  constructor(
    private readonly world: World,
    readonly network: Network<Packet>,
    private readonly clientRandom: SeededRandom,
    private exchanges = 0,
  ) {}

  clone(world: World): MessageRouter {
    return new MessageRouter(
      world,
      this.network.clone(),
      this.clientRandom.clone(),
      this.exchanges,
    );
  }

  /** Returns a new id for a request or message. */
  nextId(): number {
    return ++this.exchanges;
  }

  /** Sends a client's request to a node. */
  ask(machine: Machine, token: number, request: ClientRequest | ListRequest): void {
    const id = ++this.exchanges;
    const event: Event = { kind: "client", id, request: this.world.wire.clientRequest(request) };
    const delayUs = this.network.clientDelayUs("request", machine.zone, this.clientRandom);
    const boot = machine.isUp ? machine.boot : ANY_BOOT;
    const delivery = deliveryTo(machine, boot, event, { kind: "client", token }, id);
    this.send(CLIENTS, machine.id, "other", request, delayUs, delivery, token);
  }

  /** Sends a node's request to another node. */
  call(caller: Machine, effect: Effect & { kind: "call" }): void {
    const callee = this.world.machine(this.world.indexOf(effect.to));
    const [requestLeg, replyLeg] = PEER_METHODS[effect.request.method].legs;
    const delayUs = this.network.delayUs(
      requestLeg,
      caller.zone,
      callee.zone,
      caller.networkRandom,
    );
    const id = ++this.exchanges;
    const request = this.world.wire.peerRequest(effect.request);
    const event: Event = { kind: "peer", id, from: caller.id, request };
    const route: Route = {
      kind: "node",
      node: caller.index,
      boot: caller.boot,
      call: effect.id,
      leg: replyLeg,
      request,
    };
    const boot = callee.isUp ? callee.boot : ANY_BOOT;
    const delivery = deliveryTo(callee, boot, event, route, id);
    this.send(caller.id, callee.id, requestLeg, request, delayUs, delivery);
  }

  /**
   * Sends a node's answer back to whoever asked. Throws if the node has already answered that
   * request.
   */
  respond(machine: Machine, { id, reply: given }: Effect & { kind: "respond" }): void {
    const route = machine.inbound.take(id);
    machine.handoffs.delete(id);
    if (route === undefined) throw new Error(`Node ${machine.id} answers request ${id} twice`);
    if (route.kind === "order") {
      this.world.orders.answered(this.world, route.order, route.attempt, given as AdminReply);
      return;
    }
    const reply = this.world.wire.reply(given);
    switch (route.kind) {
      case "client":
        this.sendToClient(machine, route.token, { kind: "reply", reply: reply as ClientReply });
        break;
      case "node": {
        const event: Event = { kind: "reply", id: route.call, reply: reply as PeerReply };
        this.sendToCaller(machine, route, route.leg, event, reply);
        break;
      }
      case "repair":
        if (reply.status !== "anti-entropy") break;
        for (const report of reply.exchanges) {
          const repair = { node: machine.id, from: route.at, to: this.world.now, report };
          this.world.driver.witness?.repairs?.push(repair);
        }
        break;
      case "discarded":
        break;
    }
  }

  /**
   * Delivers a message that has arrived. If the receiver is down or has restarted, the sender's
   * connection breaks.
   */
  deliver(delivery: Delivery): void {
    const { world } = this;
    const machine = world.machine(delivery.node);
    if (world.faults.holds.areOpen && this.isHeld(delivery, machine.id)) {
      this.network.counters.held++;
      return;
    }
    const isSameBoot =
      (delivery.boot === ANY_BOOT ? machine.listeningBoot : delivery.boot) === machine.boot;
    if (!machine.isUp || !isSameBoot) {
      world.tracer?.lost?.(delivery.message, world.now, "process not running");
      // A message to a node that was already down certainly never arrived. A connection that broke
      // later may have carried the message.
      const certain = delivery.boot === ANY_BOOT;
      const reason = certain ? "connection refused" : "connection reset";
      if (delivery.route !== null) this.failCaller(machine, delivery.route, certain, reason);
      return;
    }
    world.tracer?.arrived?.(delivery.message, world.now, delivery.event);
    if (delivery.copyAfterUs >= 0) this.sendCopy(delivery, machine.boot);
    world.processes.arrive(machine, machine.boot, delivery.event, delivery.route, false);
  }

  private isHeld(delivery: Delivery, receiver: string): boolean {
    const { event, answers } = delivery;
    const { faults } = this.world;
    if (event.kind === "peer") {
      return faults.holdsBack(delivery, heldCall(event.from, receiver, event.request));
    }
    return answers !== null &&
      faults.holdsBack(delivery, {
        ...heldCall(receiver, answers.by, answers.request),
        answer: true,
      });
  }

  /** Tells the sender of a request, over the network, that the request failed. */
  failCaller(callee: Machine, route: Route, undelivered: boolean, reason: string): void {
    if (route.kind === "order") {
      this.world.orders.answered(this.world, route.order, route.attempt, null);
    } else if (route.kind === "client") {
      this.sendToClient(callee, route.token, { kind: undelivered ? "refused" : "reset" });
    } else if (route.kind === "node") {
      const event: Event = { kind: "call-failed", id: route.call, undelivered, reason };
      this.sendToCaller(callee, route, "other", event, event);
    }
  }

  /** Lifts a network rule and releases the messages that it held back. */
  liftRule(id: number): void {
    for (const { message, packet } of this.network.liftRule(id)) {
      // The released message passes the rules again, because another one may apply to it. A message
      // that was held only briefly still has the rest of its latency to go.
      this.route(message, Math.max(0, (message.dueAt ?? 0) - this.world.now), packet);
    }
  }

  private sendToClient(machine: Machine, token: number, outcome: ClientOutcome): void {
    const delayUs = this.network.clientDelayUs("answer", machine.zone, this.clientRandom);
    const content = outcome.kind === "reply" ? outcome.reply : outcome;
    const answer: Packet = { kind: "answer", token, outcome, message: ++this.exchanges };
    this.send(machine.id, CLIENTS, "other", content, delayUs, answer, token);
  }

  private sendToCaller(
    callee: Machine,
    { node, boot, request }: Route & { kind: "node" },
    leg: MessageLeg,
    event: Event,
    content: unknown,
  ): void {
    const caller = this.world.machine(node);
    const delayUs = this.network.delayUs(leg, callee.zone, caller.zone, caller.networkRandom);
    const answers = event.kind === "reply" ? { by: callee.id, request } : null;
    const delivery = deliveryTo(caller, boot, event, null, ++this.exchanges, answers);
    this.send(callee.id, caller.id, leg, content, delayUs, delivery, request);
  }

  private send(
    from: string,
    to: string,
    leg: MessageLeg,
    content: unknown,
    delayUs: number,
    packet: Packet,
    about?: TracedMessage["about"],
  ): void {
    const { world, network } = this;
    network.counters.messages++;
    world.tracer?.sent?.({ id: packet.message, from, to, leg, content, about }, world.now);
    const dueAt = world.now + delayUs;
    // Usually there are no rules, and then no description of the message is needed.
    if (network.hasRules) this.route({ from, to, leg, content, dueAt }, delayUs, packet);
    else world.schedule(dueAt, packet);
  }

  private route(message: InTransit, delayUs: number, packet: Packet): void {
    const { world } = this;
    const verdict = this.network.judge(message, world.now, packet);
    switch (verdict.kind) {
      case "pass":
        world.schedule(world.now + delayUs, packet);
        break;
      case "deliver": {
        // A client's request is never duplicated, as a node could not tell a copy from a new
        // request.
        const copyAfterUs = verdict.copyAfterUs ?? -1;
        const isDuplicated = copyAfterUs >= 0 && packet.kind === "delivery" &&
          packet.event.kind !== "client";
        const carried = isDuplicated ? { ...packet, copyAfterUs } : packet;
        world.schedule(world.now + delayUs + verdict.laterUs, carried);
        break;
      }
      case "hold":
        break;
      case "drop":
        world.tracer?.lost?.(packet.message, world.now, "dropped");
        break;
      case "refuse":
        world.tracer?.lost?.(packet.message, world.now, "no route");
        if (packet.kind === "delivery") this.refuseToSender(packet);
        break;
    }
  }

  /** Tells the sender at once that there is no route to the receiver. */
  private refuseToSender({ route }: Delivery): void {
    const { world } = this;
    if (route?.kind === "client") {
      const outcome = { kind: "refused" } as const;
      world.schedule(world.now, { kind: "answer", token: route.token, outcome, message: 0 });
    } else if (route?.kind === "node") {
      const reason = "no route to host";
      const event: Event = { kind: "call-failed", id: route.call, undelivered: true, reason };
      world.schedule(
        world.now,
        deliveryTo(world.machine(route.node), route.boot, event, null, 0),
      );
    }
  }

  /**
   * Schedules the duplicate of a message. It is sent only after the original has arrived, so that a
   * duplicate never executes a call that failed. Both use one connection, so only the process
   * (`boot`) that got the original accepts the duplicate.
   */
  private sendCopy({ node, event, copyAfterUs }: Delivery, boot: number): void {
    const isRequest = event.kind === "peer";
    const { world } = this;
    world.schedule(world.now + copyAfterUs, {
      kind: "delivery",
      node,
      boot,
      event: isRequest ? { ...event, id: ++this.exchanges } : event,
      route: isRequest ? { kind: "discarded" } : null,
      message: 0,
      copyAfterUs: -1,
      answers: null,
    });
  }
}

function deliveryTo(
  { index: node }: Machine,
  boot: number,
  event: Event,
  route: Route | null,
  message: number,
  answers: Delivery["answers"] = null,
): Delivery {
  return { kind: "delivery", node, boot, event, route, message, copyAfterUs: -1, answers };
}
