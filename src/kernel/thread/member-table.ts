/** The thread host's table of actors. It assigns addresses, keeps every actor's directory up to date, and links actors on request. */
import { MessageChannel, type MessagePort } from 'node:worker_threads'
import { assert } from '../../base/assert.js'
import { type Address, sameAddress } from '../address.js'
import type { MonitorEvent } from '../context.js'
import type { ToThread } from './messages.js'

/** An actor known to the host, whether worker or guest. It receives directory events and can be linked to other members. */
export interface Member {
  readonly address: Address
  readonly isReady: boolean
  /** See StartSpec.leaf. */
  readonly isLeaf?: boolean
  post(message: ToThread, transfer?: MessagePort[]): void
}

export class MemberTable {
  readonly #members = new Map<string, Member>()
  readonly #incarnations = new Map<string, number>()
  readonly #slots = new Map<string, number>()

  /** Allocates the address of an actor's next incarnation, and its vector clock slot. */
  allocate(role: string, name: string): { address: Address; slot: number } {
    assert(!this.#members.has(name), `"${name}" runs once`)
    const incarnation = (this.#incarnations.get(name) ?? 0) + 1
    this.#incarnations.set(name, incarnation)
    const slot = this.#slots.get(name) ?? this.#slots.size
    this.#slots.set(name, slot)
    return { address: { role, name, incarnation }, slot }
  }

  add(member: Member): void {
    this.#members.set(member.address.name, member)
  }

  remove(name: string): void {
    this.#members.delete(name)
  }

  get(name: string): Member | undefined {
    return this.#members.get(name)
  }

  all(): Iterable<Member> {
    return this.#members.values()
  }

  /** Returns -1 for an actor that was never started. */
  slotOf(name: string): number {
    return this.#slots.get(name) ?? -1
  }

  /** Returns the initial directory of a new member. */
  running(forLeaf = false): Address[] {
    return this.#peersOf(forLeaf)
      .filter((member) => member.isReady)
      .map((member) => member.address)
  }

  /** Sends a member's start or exit to its peers. */
  announce(event: MonitorEvent, ofLeaf = false): void {
    for (const member of this.#peersOf(ofLeaf)) if (!sameAddress(member.address, event.address)) member.post({ type: 'directory', event })
  }

  /** Responds to a 'connect' request by giving each side one port of a new MessageChannel. */
  connect(from: Member, request: number, address: Address): void {
    const peer = this.#members.get(address.name)
    if (!peer?.isReady || !sameAddress(peer.address, address)) return from.post({ type: 'connected', request })
    const { port1, port2 } = new MessageChannel()
    from.post({ type: 'connected', request, peer: address, port: port1 }, [port1])
    peer.post({ type: 'accept', peer: from.address, port: port2 }, [port2])
  }

  /** Leaves are not peers of each other. */
  #peersOf(isLeaf: boolean): Member[] {
    return [...this.#members.values()].filter((member) => !(isLeaf && member.isLeaf))
  }
}
