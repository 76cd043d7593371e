/**
 * Coordinates the processes that share a store. Each has a session: a listening Unix socket `sessions/ID.sock`, and files named `ID.*` for
 * its lock, pins and temporary data. A session whose socket refuses connections is dead, and its files are garbage. Unlike a pid, this test
 * holds across PID namespaces and reboots. Locks and pins are empty files, so they work on a full disk.
 */
import { randomBytes, randomInt } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, openSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CodedError } from '../../../base/errors.js'
import { errnoOf, keyOf } from './files.js'

const lockWaitMsMax = 60_000
const sessionOf = (file: string): string | undefined => /^([a-f0-9]{16})[.]/.exec(file)?.[1]

/** A socket's path has at most 103 bytes on macOS, of which `/sessions/ID.sock` takes 31. */
const storeBytesMax = 72

function requireSockets(storeDir: string): void {
  if (process.platform === 'win32')
    throw new CodedError('ImageStoreUnusable', 'the image store needs Unix. On Windows, use a cluster of "troupe up --in docker", or WSL 2')
  if (process.platform !== 'linux' && Buffer.byteLength(storeDir) > storeBytesMax)
    throw new CodedError(
      'ImageStoreUnusable',
      `"${storeDir}" is longer than ${storeBytesMax} bytes. Set TROUPE_IMAGE_DIR to a shorter path`,
    )
}

export class Session {
  readonly #id = randomBytes(8).toString('hex')
  readonly #server = createServer((socket) => socket.destroy()).unref()
  readonly #pins = new Map<string, number>()
  readonly #dir: string
  readonly #tmp: string
  readonly #dirFd: number
  #temporaries = 0

  private constructor(storeDir: string) {
    this.#dir = join(storeDir, 'sessions')
    this.#tmp = join(storeDir, 'tmp')
    this.#dirFd = openSync(this.#dir, 'r')
  }

  static async open(storeDir: string): Promise<Session> {
    requireSockets(storeDir)
    const session = new Session(storeDir)
    try {
      // A socket also refuses connections between bind and listen, so it gets its real name afterwards.
      const unready = `new-${session.#id}`
      await once(session.#server.listen({ path: session.#socketPath(unready), exclusive: true }), 'listening')
      renameSync(join(session.#dir, unready), session.#ownFile('sock'))
      return session
    } catch (error) {
      session.close()
      throw error
    }
  }

  /** A fresh path on the store's filesystem, deleted by another session if this one dies. */
  temporaryPath(): string {
    return join(this.#tmp, `${this.#id}.${this.#temporaries++}`)
  }

  /** Runs synchronous `work` while no other session does. Each contender announces itself, and backs off if it sees another. */
  async locked<T>(work: () => T): Promise<T> {
    const deadline = performance.now() + lockWaitMsMax
    for (;;) {
      writeFileSync(this.#ownFile('lock'), '')
      try {
        if (!readdirSync(this.#dir).some((file) => file.endsWith('.lock') && sessionOf(file) !== this.#id)) return work()
      } finally {
        rmSync(this.#ownFile('lock'))
      }
      if (performance.now() > deadline)
        throw new CodedError('ImageStoreUnusable', `another process has held the lock in ${this.#dir} for ${lockWaitMsMax / 1000} s`)
      await this.dropDeadSessions()
      await sleep(randomInt(2, 25))
    }
  }

  /** Protects images and blobs from deletion until the returned function is called. Call it inside locked(). */
  pin(digests: readonly string[]): () => void {
    const keys = digests.map(keyOf)
    for (const key of keys) if (!this.#pins.has(key)) writeFileSync(this.#ownFile(`pin.${key}`), '')
    for (const key of keys) this.#pins.set(key, (this.#pins.get(key) ?? 0) + 1)
    return () => {
      for (const key of keys.splice(0)) this.#unpin(key)
    }
  }

  /** The keys pinned by any session. */
  pinned(): Set<string> {
    return new Set(readdirSync(this.#dir).flatMap((file) => file.split('.pin.').slice(1)))
  }

  async dropDeadSessions(): Promise<void> {
    for (const path of await this.#filesOfDead(this.#dir)) rmSync(path, { force: true })
  }

  abandonedTemporaries(): Promise<string[]> {
    return this.#filesOfDead(this.#tmp)
  }

  close(): void {
    for (const key of this.#pins.keys()) rmSync(this.#ownFile(`pin.${key}`), { force: true })
    rmSync(this.#ownFile('sock'), { force: true })
    this.#server.close()
    closeSync(this.#dirFd)
  }

  #unpin(key: string): void {
    const count = (this.#pins.get(key) ?? 1) - 1
    if (count > 0) this.#pins.set(key, count)
    else {
      this.#pins.delete(key)
      rmSync(this.#ownFile(`pin.${key}`), { force: true })
    }
  }

  #ownFile(suffix: string): string {
    return join(this.#dir, `${this.#id}.${suffix}`)
  }

  /** Socket paths are limited to about 100 bytes, and the store's path is not. */
  #socketPath(name: string): string {
    return join(process.platform === 'linux' ? `/proc/self/fd/${this.#dirFd}` : this.#dir, name)
  }

  async #filesOfDead(dir: string): Promise<string[]> {
    const files = readdirSync(dir)
    const dead = new Set<string | undefined>()
    for (const id of new Set(files.map(sessionOf))) if (id !== undefined && id !== this.#id && (await this.#isDead(id))) dead.add(id)
    return files.filter((file) => dead.has(sessionOf(file))).map((file) => join(dir, file))
  }

  async #isDead(id: string): Promise<boolean> {
    const socket = connect(this.#socketPath(`${id}.sock`))
    try {
      await once(socket, 'connect')
      return false
    } catch (error) {
      return ['ECONNREFUSED', 'ENOENT'].includes(errnoOf(error))
    } finally {
      socket.destroy()
    }
  }
}
