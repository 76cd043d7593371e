/** `troupe export logs`: saves what explains a failed job. A part that cannot be read never keeps the others from being saved. */

import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { makeDirectory } from '../../base/machine/make-directory.js'
import { troupeVersion } from '../../base/version.js'
import { SecretValues } from '../../faults/verdicts/secrets.js'
import { exactJson } from '../../kubernetes/api/codec/exact-json.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import { exitCodes } from '../exit-codes.js'
import { dataDirOf } from '../local-clusters/known-clusters.js'
import { detachedLogOf, find, registrationOf } from '../local-clusters/registry.js'
import { call } from '../local-clusters/socket/call.js'
import { print } from '../output.js'
import { type ControlOptions, send as control } from './control.js'
import { statusTimeoutMs } from './inspect.js'
import { formatEntry, readJournal } from './logs.js'

const concurrency = 8

class Export {
  readonly directory: string
  readonly files: string[] = []
  readonly errors: string[] = []

  constructor(directory: string) {
    this.directory = resolve(directory)
  }

  async attempt<T>(part: string, read: () => Promise<T>): Promise<T | undefined> {
    return read().catch((error: unknown) => void this.errors.push(`${part}: ${messageOf(error)}`))
  }

  /** Writes nothing if `read` fails or has no text. Throws 'FileUnusable'. */
  async save(segments: readonly string[], read: () => Promise<string | undefined>): Promise<void> {
    // An aggregated API server can name its resources as it likes.
    const file = segments.map((segment) => segment.replace(/^\.|[^\w.-]/g, '_')).join('/')
    const text = await this.attempt(file, read)
    const path = join(this.directory, file)
    try {
      // The file of an earlier export must not pass for this one's.
      await rm(path, { force: true })
      if (text === undefined) return
      makeDirectory(dirname(path))
      await writeFile(path, text)
    } catch (cause) {
      throw new CodedError('FileUnusable', `Cannot write "${path}": ${messageOf(cause)}`, { cause })
    }
    this.files.push(file)
  }
}

async function forEach<T>(items: readonly T[], work: (item: T) => Promise<unknown>): Promise<void> {
  const queue = items.values()
  const worker = async (): Promise<void> => {
    for (const item of queue) await work(item)
  }
  await Promise.all(Array.from({ length: concurrency }, worker))
}

export async function exportLogs(options: ControlOptions, directory: string): Promise<number> {
  const result = await saveLogs(options, directory)
  print(result, options.json === true, () => result.directory)
  if (result.errors.length === 0) return exitCodes.ok
  process.stderr.write(`The export is incomplete. errors.txt lists what is missing, starting with ${result.errors[0]}\n`)
  return exitCodes.failed
}

export async function saveLogs(options: ControlOptions, directory: string): Promise<Pick<Export, 'directory' | 'files' | 'errors'>> {
  if (directory === '') throw new CodedError('InvalidOption', "Cannot export the logs: the directory's path is empty")
  const out = new Export(directory)
  await saveProcessLog(out, options.name)
  const { socket } = await registrationOf(options.name).catch((error: unknown) => {
    if (out.files.length > 0) process.stderr.write(`Saved only the log of the cluster's last start: ${join(out.directory, 'up.log')}\n`)
    throw error
  })
  await Promise.all([saveActors(out, socket), saveObjects(out, options, socket)])
  await out.save(['version.txt'], async () => `Exported by Troupe ${troupeVersion}\n`)
  const { errors } = out
  await out.save(['errors.txt'], async () => (errors.length > 0 ? `${errors.join('\n')}\n` : undefined))
  return { directory: out.directory, files: out.files.sort(), errors }
}

/** This is all that remains of a background cluster that failed to start, or was killed. */
async function saveProcessLog(out: Export, name: string): Promise<void> {
  const running = await find(name)
  const dataDir = running ? (running.ephemeral ? undefined : running.dataDir) : dataDirOf(name)
  const path = detachedLogOf(name, dataDir)
  if (existsSync(path)) await out.save(['up.log'], () => readFile(path, 'utf8'))
}

async function saveActors(out: Export, socket: string): Promise<void> {
  await out.save(['actors.log'], async () => {
    let text = ''
    for await (const entry of readJournal(socket, {})) text += `${formatEntry(entry)}\n`
    return text
  })
  const jsonOf = async (method: 'actors' | 'process.status') =>
    `${exactJson(await call(socket, method, {}, { timeoutMs: statusTimeoutMs }), 2)}\n`
  await out.save(['actors.json'], () => jsonOf('actors'))
  await out.save(['status.json'], () => jsonOf('process.status'))
}

/** The current Secrets, and the earlier values that the cluster remembers. */
async function readSecrets(options: ControlOptions, socket: string): Promise<SecretValues> {
  const secrets = new SecretValues()
  for (const one of await control(options, 'client.list', { type: 'secrets', allNamespaces: true })) secrets.learn(one as KubeObject)
  for (const entry of await call(socket, 'secrets.values', {}, { timeoutMs: statusTimeoutMs })) secrets.add(entry)
  return secrets
}

async function saveObjects(out: Export, options: ControlOptions, socket: string): Promise<void> {
  await out.save(['summary.txt'], async () => `${await control(options, 'diagnostics')}\n`)
  const list = (type: string): Promise<unknown[]> => control(options, 'client.list', { type, allNamespaces: true })
  const pods = await out.attempt('resources and pods', () => list('pods'))
  // Without the API, each further request would wait for its timeout.
  if (pods === undefined) return
  const secrets = await out.attempt('resources and pods, which could quote a Secret', () => readSecrets(options, socket))
  if (!secrets) return
  const masked = (objects: readonly unknown[]): readonly unknown[] => {
    for (const object of objects) secrets.names.learn(object as KubeObject)
    return secrets.maskData(objects)
  }
  await forEach(pods as Pod[], (pod) => savePodLogs(out, options, pod, secrets))
  const resources = (await out.attempt('resources', () => control(options, 'client.apiResources'))) ?? []
  const names = resources
    .filter(({ verbs }) => verbs.includes('list'))
    .map(({ name, apiVersion }) => [name, ...apiVersion.split('/').slice(0, -1)].join('.'))
  const wanted = [...new Set(names)].filter((name) => name !== 'secrets' && name !== 'events.events.k8s.io')
  await forEach(wanted, (resource) => out.save(['resources', `${resource}.json`], async () => listText(masked(await list(resource)))))
}

/** A List as JSON text, which keeps 64-bit integers. Undefined if there is no object. */
const listText = (items: readonly unknown[]): string | undefined =>
  items.length > 0 ? `${exactJson({ apiVersion: 'v1', kind: 'List', items }, 2)}\n` : undefined

async function savePodLogs(out: Export, options: ControlOptions, { metadata, status = {} }: Pod, secrets: SecretValues): Promise<void> {
  const { name = '', namespace = '' } = metadata
  const containers = [status.initContainerStatuses, status.containerStatuses, status.ephemeralContainerStatuses].flatMap(
    (list) => list ?? [],
  )
  for (const { name: container, state, lastState } of containers) {
    const save = (file: string, previous: boolean) =>
      out.save(['pods', namespace, name, file], async () => {
        const log = await control(options, 'client.logs', { ref: `pod/${name}`, namespace, container, previous, timestamps: true })
        return log.replace(/.+/g, (line) => secrets.mask(line))
      })
    if (state?.running || state?.terminated) await save(`${container}.log`, false)
    if (lastState?.terminated) await save(`${container}.previous.log`, true)
  }
}
