/**
 * The identity of a store: a data id that is fixed at its creation, an incarnation that increases
 * at every opening, and a random boot number for each opening. A node's dots and messages carry all
 * three, so data from an earlier opening is not mistaken for data of the present one. The identity
 * document also holds the condition of the disk (see `lib/dynamo/recovery/trust.ts`).
 */
import {
  type Boot,
  BOOT_NUMBERS,
  type DiskCondition,
  type DiskState,
} from "../../../lib/dynamo/types/boot.ts";
import { drawDataId } from "../disk/assigned_identity.ts";
import type { KvDocuments } from "./kv_documents.ts";
import { forgetLastRun } from "./kv_last_run.ts";
import { kvKey, metaAddress } from "../format/record_address.ts";
import { UnreadableFrame } from "../format/record_frame.ts";
import { StorageError } from "../storage.ts";
import {
  FORMAT,
  formatInIdentity,
  IDENTITY,
  MIGRATED_FORMAT,
  requireFormat,
} from "../format/store_format.ts";

/** The identity in the form in which it is stored. */
interface IdentityDocument {
  readonly dataId: string;
  /** The node's highest known incarnation, from its own openings or as its peers remember it. */
  readonly incarnation: number;
  readonly bootNumber: number;
  readonly condition?: DiskCondition;
  /** Only older releases write `refilled` and `wasWhole`. */
  readonly refilled?: true;
  readonly wasWhole?: true;
  /**
   * True if the store was migrated and has not saved a disk state since. No peer can then remember
   * an earlier opening.
   */
  readonly migrated?: true;
  /**
   * The boot number of the last opening by a release that records when the node last ran. Older
   * releases leave this field unchanged. So if it differs from `bootNumber`, an older release has
   * used the disk since, and the recorded time is out of date.
   */
  readonly timedBoot?: number;
  readonly format: typeof FORMAT;
}

/**
 * The identity of the present opening: the fields of a `Boot` that come from the identity document.
 */
type OpenedAs = Omit<Boot, "self" | "membership" | "hints" | "writes">;

export class KvIdentity {
  private constructor(
    private readonly documents: KvDocuments,
    private current: IdentityDocument,
    readonly opened: OpenedAs,
  ) {}

  /**
   * Creates the identity for this opening and stores it durably. `assignedId` returns the data id
   * for a new store, or null to draw a random one. Throws `UnreadableFrame` and {@link
   * StorageError}.
   */
  static async open(
    documents: KvDocuments,
    assignedId: () => Promise<string | null>,
  ): Promise<KvIdentity> {
    const found = await readIdentity(documents);
    const [random = 0] = crypto.getRandomValues(new Uint32Array(1));
    const bootNumber = 1 + random % (BOOT_NUMBERS - 1);
    if (found !== null && found.timedBoot !== found.bootNumber) await forgetLastRun(documents);
    const boot = { bootNumber, timedBoot: bootNumber };
    const next: IdentityDocument = found === null
      ? { dataId: await assignedId() ?? drawDataId(), incarnation: 1, ...boot, format: FORMAT }
      : { ...found, incarnation: found.incarnation + 1, ...boot };
    await write(documents, next);
    const { format: _format, timedBoot: _timedBoot, ...opened } = next;
    const identity = new KvIdentity(
      documents,
      next,
      found === null || found.migrated ? opened : {
        ...opened,
        previous: { incarnation: found.incarnation, bootNumber: found.bootNumber },
      },
    );
    return identity;
  }

  /** The disk's saved condition; undefined if the store has never belonged to a member. */
  get condition(): DiskCondition | undefined {
    return this.current.condition;
  }

  /**
   * Saves the disk's state, and resolves once it is durable. The next opening gets a higher
   * incarnation than the saved one.
   */
  async save(state: DiskState): Promise<void> {
    const incarnation = Math.max(this.current.incarnation, state.incarnation);
    const { refilled: _refilled, migrated: _migrated, ...current } = this.current;
    const next: IdentityDocument = { ...current, ...state, incarnation };
    await write(this.documents, next);
    this.current = next;
  }
}

/**
 * Returns the stored identity, or null for a new store. Throws `UnreadableFrame` and {@link
 * StorageError}.
 */
export async function readIdentity(documents: KvDocuments): Promise<IdentityDocument | null> {
  const found = await documents.read(metaAddress(IDENTITY));
  if (found === null) return null;
  const identity = JSON.parse(found.json) as IdentityDocument;
  requireFormat(identity.format ?? null);
  // Every commit writes the commit mark, so a store with an identity must have a mark. Without the
  // mark, pages could be missing from the end of the log unnoticed.
  if (!documents.table.hadMark) throw new UnreadableFrame("the mark of its last commit is lost");
  return identity;
}

async function write(documents: KvDocuments, identity: IdentityDocument): Promise<void> {
  await documents.write(metaAddress(IDENTITY), IDENTITY, JSON.stringify(identity));
}

/** Gives a newly migrated store the data id and incarnation of the store that it replaces. */
export async function writeMigratedIdentity(
  documents: KvDocuments,
  { dataId, incarnation }: Pick<IdentityDocument, "dataId" | "incarnation">,
  condition: DiskCondition | undefined,
): Promise<void> {
  const identity = { dataId, incarnation, bootNumber: 0, ...condition && { condition } };
  await write(documents, { ...identity, migrated: true, format: FORMAT });
}

/** Throws {@link StorageError} `cannot-open` unless the database is empty or a store of this format. */
export async function requireOwn(kv: Deno.Kv): Promise<void> {
  const { value, versionstamp } = await kv.get(kvKey(metaAddress(IDENTITY)));
  if (versionstamp !== null) return requireFormat(formatInIdentity(value));
  for await (const { key } of kv.list({ prefix: [] }, { limit: 1 })) {
    // A store of format 1 may lack the identity's row, because its identity is still in its
    // journal.
    const [page] = await Array.fromAsync(kv.list({ prefix: ["j"] }, { limit: 1 }));
    if (page?.key[1] instanceof Uint8Array) requireFormat(MIGRATED_FORMAT);
    throw new StorageError(
      "cannot-open",
      `The database belongs to another program: it has a key ${Deno.inspect(key)} and no identity`,
    );
  }
}
