/** Creates the actors under which this boot numbers its writes, and tracks which are usable. */
import type { Boot } from "../types/boot.ts";
import type { Actor } from "../versions/clock.ts";

export class Actors {
  private prefix: string;
  private drawn = 0;
  /** Actors are numbered from 1. An actor with a number up to `retired` issues no more dots. */
  private retired = 0;

  constructor(private readonly boot: Boot) {
    this.prefix = prefixOf(boot, boot.incarnation);
  }

  /** Returns a new name under which to number writes. No other boot uses the same name. */
  next(): Actor {
    this.drawn++;
    return `${this.prefix}${this.drawn}`;
  }

  /**
   * True if the actor may issue further dots: it belongs to this boot and is not retired.
   *
   * A write's counter depends on the stored record, so a disk that lacks an actor's last dot could
   * issue that dot again. The disk may lack the last dots of any earlier boot: it may be a backup,
   * or the node may have crashed between sending a write and storing it.
   */
  mayReuse(actor: Actor): boolean {
    const { prefix } = this;
    return actor.startsWith(prefix) &&
      Number(actor.slice(prefix.length)) > this.retired;
  }

  /**
   * Retires all actors created so far. Called when other nodes may hold a dot that this disk
   * lacks, as when the disk fails to store a write that may already have been sent or acknowledged.
   */
  onSentLost(): void {
    this.retired = this.drawn;
  }

  /**
   * Gives up all actors, and names the next ones after this boot's raised incarnation. A boot is
   * overtaken by a later one if its machine restarts and is then reverted to a snapshot of the
   * earlier boot. Retiring the actors would not be enough: `drawn` has gone back too, so the next
   * names may have been used since the snapshot.
   */
  onOvertaken(incarnation: number): void {
    this.prefix = prefixOf(this.boot, incarnation);
  }
}

function prefixOf({ self, dataId, bootNumber }: Boot, incarnation: number): string {
  return `${self}/${dataId}/${incarnation}-${bootNumber.toString(36)}.`;
}
