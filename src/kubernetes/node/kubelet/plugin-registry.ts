/** Registers the kubelet plugins whose sockets are in plugins_registry, and drops those whose sockets are gone. */
import { codeOf, messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { CsiHost } from './csi/host.js'
import { registrationService } from './csi/messages.js'

export const registrationTimeoutMs = 10_000
const retryMs = { first: 500, max: 120_000 }

/** What a plugin reports about itself. */
export interface PluginInfo {
  readonly name: string
  /** Its service's socket, as the plugin sees it. Empty: the registration socket. */
  readonly endpoint: string
  readonly versions: readonly string[]
}

/** Validates a plugin and connects to it. A rejection is reported to the plugin. */
type Inspect<P> = (info: PluginInfo, socket: string) => Promise<P>

/** The registered plugins of one type. During a plugin's upgrade, the newer of its two sockets counts. */
export interface PluginsOfType<P> {
  byName(): Map<string, P>
  /** Looks for new sockets first if the name is unknown. */
  find(name: string): Promise<P | undefined>
}

interface Registration {
  registered?: { readonly type: string; readonly name: string; readonly plugin: unknown }
  failures: number
  retryAt: number
}

export class PluginRegistry {
  readonly #context: Context
  readonly #host: CsiHost
  readonly #handlers = new Map<string, Inspect<unknown>>()
  /** By socket id, oldest first. */
  readonly #sockets = new Map<string, Registration>()
  #scanning: Promise<void> | undefined

  constructor(context: Context, host: CsiHost) {
    this.#context = context
    this.#host = host
  }

  /** Accepts plugins of a type, such as 'CSIPlugin'. */
  handle<P>(type: string, inspect: Inspect<P>): PluginsOfType<P> {
    this.#handlers.set(type, inspect)
    const byName = () =>
      new Map([...this.#sockets.values()].flatMap(({ registered: one }) => (one?.type === type ? [[one.name, one.plugin as P]] : [])))
    return { byName, find: async (name) => byName().get(name) ?? this.scan().then(() => byName().get(name)) }
  }

  scan(): Promise<void> {
    const scan = async () => {
      const sockets = await this.#host.sockets()
      for (const known of this.#sockets.keys()) if (!sockets.some(({ id }) => id === known)) this.#sockets.delete(known)
      await Promise.all(sockets.map(({ id, path }) => this.#register(id, path)))
    }
    return (this.#scanning ??= scan().finally(() => (this.#scanning = undefined)))
  }

  async #register(id: string, socket: string): Promise<void> {
    const { clock, log } = this.#context
    const registration = this.#sockets.get(id) ?? { failures: 0, retryAt: 0 }
    this.#sockets.set(id, registration)
    if (registration.registered || clock.monotonic() < registration.retryAt) return
    const registrar = this.#host.connect(socket, registrationService)
    try {
      const { type, ...info } = await registrar('GetInfo', {}, registrationTimeoutMs)
      const inspect = this.#handlers.get(type)
      if (!inspect) throw new Error(`plugins of type "${type}" are not supported`)
      const plugin = await inspect(info, socket)
      await registrar('NotifyRegistrationStatus', { registered: true }, registrationTimeoutMs)
      registration.registered = { type, name: info.name, plugin }
    } catch (cause) {
      const error = messageOf(cause)
      registration.retryAt = clock.monotonic() + Math.min(retryMs.first * 2 ** registration.failures++, retryMs.max)
      // A killed registrar leaves its socket behind.
      log[codeOf(cause) === 'Unavailable' ? 'debug' : 'warn']('plugin not registered', { socket, error })
      await registrar('NotifyRegistrationStatus', { registered: false, error }, registrationTimeoutMs).catch(() => {})
    }
  }
}
