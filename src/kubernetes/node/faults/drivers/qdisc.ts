/** Queueing disciplines. An HTB root passes packets straight through, except those that nftables puts into one of its classes. */
import { messageOf } from '../../../../base/errors.js'
import { runIn } from '../../network/drivers/commands.js'

export const addRoot = (link: string): string => `qdisc add dev ${link} root handle 1: htb`

export const addClass = (link: string, classId: string, qdisc: readonly string[]): string[] => [
  `class add dev ${link} parent 1: classid ${classId} htb rate 30gbit quantum 65536`,
  `qdisc add dev ${link} parent ${classId} ${qdisc.join(' ')}`,
]

/** Runs tc commands, through `wrapper` if there is one. An error names what the machine lacks. */
export async function tc(namespace: string, commands: readonly string[], wrapper: readonly string[] = []): Promise<void> {
  try {
    await runIn(namespace, [...wrapper, 'tc', '-batch', '-'], `${commands.join('\n')}\n`)
  } catch (error) {
    const message = messageOf(error)
    const failed = commands[Number(/Command failed -:(\d+)/.exec(message)?.[1]) - 1] ?? ''
    const [qdisc, kind] = / (htb|tbf|netem)\b.*/.exec(failed) ?? []
    if (qdisc?.includes('peakrate') && message.includes('Invalid argument'))
      throw new Error(`the kernel refused "${qdisc.trim()}": peakrate is in bits per second, and must be above rate`)
    if (!/qdisc (kind is unknown|not found)/i.test(message)) throw error
    throw new Error(`the kernel lacks sch_${kind} (try "sudo modprobe sch_${kind}")`)
  }
}

interface SharedClass {
  users: number
  readonly added: Promise<unknown>
}

/** The classes on the nodes' links, which carry the packets of many pods. An HTB root without classes has no effect, and stays. */
export class NodeClasses {
  readonly #ids = new Map<string, string>()
  readonly #classes = new Map<string, SharedClass>()
  #queue: Promise<unknown> = Promise.resolve()

  /** The same id on every link. Users of the same qdisc share a class, unless they name an `owner`. */
  idOf(qdisc: readonly string[], owner = ''): string {
    const key = `${owner} ${qdisc.join(' ')}`
    const id = this.#ids.get(key) ?? `1:${(this.#ids.size + 1).toString(16)}`
    this.#ids.set(key, id)
    return id
  }

  /** Call release() afterwards, also if `added` rejects. A link that has gone with its pod is not an error. */
  use(namespace: string, link: string, id: string, qdisc: readonly string[]): { added: Promise<unknown>; release(): Promise<unknown> } {
    const key = `${namespace} ${link} ${id}`
    const shared = this.#classes.get(key) ?? {
      users: 0,
      added: this.#inTurn(async () => {
        // This fails if the root exists. Any other cause makes the next command fail too.
        await tc(namespace, [addRoot(link)]).catch(() => {})
        await tc(namespace, addClass(link, id, qdisc))
      }),
    }
    this.#classes.set(key, shared)
    shared.users++
    const release = async (): Promise<unknown> => {
      if (--shared.users > 0) return
      this.#classes.delete(key)
      return this.#inTurn(() => tc(namespace, [`class del dev ${link} classid ${id}`]))
    }
    return { added: shared.added, release }
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#queue.then(work).catch((error: unknown) => {
      if (!/Cannot find device|No such device/.test(messageOf(error))) throw error
    })
    this.#queue = done.catch(() => {})
    return done
  }
}
