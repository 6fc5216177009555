/**
 * The list of nodes that a launcher starts: the initial members and the nodes that joined later,
 * without those that are gone. This is not the membership itself, on which the nodes agree. It is
 * the launcher's own list of processes, stored as `members.json` beside the initial configuration,
 * which always lists only the initial members.
 */
import type { ActName } from "../../lib/client/node_requests.ts";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";

export interface MemberList {
  /**
   * The nodes that joined after the cluster was created, in that order, including any that are gone
   * again.
   */
  readonly joined: readonly Member[];
  /** The nodes that were asked to leave, and may still be handing their data over. */
  readonly leaving: readonly NodeId[];
  /**
   * The nodes that have left or were removed. They are not started, and their ids are not used
   * again.
   */
  readonly gone: readonly NodeId[];
}

/** The effect of a planned membership change on the member list. */
interface PlannedChange {
  readonly act: ActName;
  /** The node that leaves, is removed or is replaced. */
  readonly goes: NodeId | null;
  /** The node that joins, or null if none does. */
  readonly member: Member | null;
}

export const INITIAL_MEMBER_LIST: MemberList = { joined: [], leaving: [], gone: [] };

/**
 * Returns the members that the launcher runs: the initial and the joined ones, without those that
 * are gone.
 */
export function currentMembers(initial: readonly Member[], memberList: MemberList): Member[] {
  return [...initial, ...memberList.joined].filter(({ id }) => !memberList.gone.includes(id));
}

/**
 * Returns the next id that no node of the cluster ever had, such as n6 after n5. `others` are the
 * ids of nodes that this launcher did not start.
 */
export function nextId(
  initial: readonly Member[],
  memberList: MemberList,
  others: readonly NodeId[] = [],
): NodeId {
  const ids = [...[...initial, ...memberList.joined].map(({ id }) => id), ...others];
  const numbers = ids.map((id) => {
    const number = /^n(\d{1,9})$/.exec(id)?.[1];
    return number === undefined ? 0 : Number(number);
  });
  return `n${Math.max(0, ...numbers) + 1}`;
}

/** Returns the member list as it is once the change is committed. */
export function withChange(
  memberList: MemberList,
  { act, goes, member }: PlannedChange,
): MemberList {
  const joined = member === null ? memberList.joined : [...memberList.joined, member];
  const changed = { ...memberList, joined };
  if (goes === null) return changed;
  return act === "leave" ? withLeaving(changed, goes) : withGone(changed, goes);
}

/** Undoes {@link withChange}, for a change whose commit was refused. */
export function withoutChange(
  memberList: MemberList,
  { goes, member }: PlannedChange,
): MemberList {
  return {
    joined: memberList.joined.filter(({ id }) => id !== member?.id),
    leaving: memberList.leaving.filter((id) => id !== goes),
    gone: memberList.gone.filter((id) => id !== goes),
  };
}

export function withLeaving(memberList: MemberList, id: NodeId): MemberList {
  return memberList.leaving.includes(id)
    ? memberList
    : { ...memberList, leaving: [...memberList.leaving, id] };
}

export function withGone(memberList: MemberList, id: NodeId): MemberList {
  const leaving = memberList.leaving.filter((each) => each !== id);
  const gone = memberList.gone.includes(id) ? memberList.gone : [...memberList.gone, id];
  return { ...memberList, leaving, gone };
}

/**
 * Parses `members.json`. Throws {@link ConfigError} if the file is damaged or was not written by
 * this program.
 */
export function parseMemberList(text: string, path: string): MemberList {
  const refuse = (why: string): never => {
    throw new ConfigError(`${path} is not a launcher's member list: ${why}`);
  };
  let json: Partial<MemberList> | null = null;
  try {
    json = JSON.parse(text);
  } catch (error) {
    refuse((error as Error).message);
  }
  const { joined, leaving, gone } = json ?? {};
  if (!Array.isArray(joined)) return refuse("it has no 'joined'");
  for (const member of joined) {
    if (typeof member?.id !== "string" || !URL.canParse(member?.url)) {
      refuse("a node in 'joined' has no id or no url");
    }
  }
  if (!isIds(leaving)) return refuse("'leaving' must be a list of ids");
  if (!isIds(gone)) return refuse("'gone' must be a list of ids");
  return { joined, leaving, gone };
}

function isIds(value: unknown): value is NodeId[] {
  return Array.isArray(value) && value.every((id) => typeof id === "string");
}

/**
 * Keeps the member list and its file in step. Updates are queued, because a node can finish leaving
 * while another change is being committed.
 */
export class StoredMemberList {
  private last: Promise<void> = Promise.resolve();

  constructor(
    public current: MemberList,
    private readonly write: (list: MemberList) => Promise<void>,
  ) {}

  /**
   * Applies `change` to the member list, and resolves when the result is stored. If storing fails,
   * the list stays as it was.
   */
  update(change: (list: MemberList) => MemberList): Promise<void> {
    const apply = async () => {
      const changed = change(this.current);
      await this.write(changed);
      this.current = changed;
    };
    this.last = this.last.then(apply, apply);
    return this.last;
  }
}
