/** Adds a cluster's entries to a user's kubeconfig file and removes them again, as kind does. Everything else in the file is kept. */

import { existsSync, realpathSync, statSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { delimiter, dirname, join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { homeDirectory, isFile } from '../../../../base/machine/host-tools.js'
import { makeDirectory } from '../../../../base/machine/make-directory.js'
import { regularTargetOf, replaceFile } from '../../../../base/machine/replace-file.js'
import { isRecord } from '../../../../base/records.js'
import { parseYamlDocuments } from '../../../../kubernetes/api/codec/yaml.js'
import { editYaml } from '../../../../kubernetes/api/codec/yaml-edit.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import { contextOf } from '../kubeconfig.js'
import { parseCertificates } from './certificate-checks.js'

type Fields = Readonly<Record<string, unknown>>
type Kind = 'cluster' | 'user' | 'context'

/** Writes a new file. */
export type Format = (config: Fields) => string

const toJson: Format = (config) => `${JSON.stringify(config, null, 2)}\n`

const kinds: readonly Kind[] = ['cluster', 'user', 'context']
const deletedSuffix = ' (deleted)'
const lockRetryMs = 50
const lockWaitMsMax = 10_000

const entriesOf = (config: Fields, kind: Kind) => (config[`${kind}s`] ?? []) as readonly Fields[]
const bodyOf = (entry: Fields | undefined, kind: Kind): Fields => (isRecord(entry?.[kind]) ? entry[kind] : {})
const named = (config: Fields, kind: Kind, name: unknown) => entriesOf(config, kind).filter((entry) => entry['name'] === name)

export interface UserKubeconfig {
  /** Absolute. */
  readonly path: string
  merge(kubeconfig: string): Promise<void>
  /** Undoes merge(), after waiting for it. */
  remove(): Promise<void>
}

/** Throws now what a merge would throw about the file's content. Writes nothing. */
export async function openKubeconfig(given: string, clusterName: string, contextName?: string): Promise<UserKubeconfig> {
  // The working directory may change while the cluster runs.
  const path = resolve(given)
  await usable(path, async () => {
    if (!existsSync(path)) return
    if (statSync(path).isDirectory() || (await regularTargetOf(path)) !== undefined)
      refuseClash(read(path).config, contextOf(clusterName, contextName))
  })
  let merged: Promise<string> | undefined
  return {
    path,
    async merge(kubeconfig) {
      merged = mergeKubeconfig(path, kubeconfig).then(() => kubeconfig)
      await merged
    },
    async remove() {
      const kubeconfig = await merged?.catch(() => undefined)
      if (kubeconfig) await removeFromKubeconfig(path, kubeconfig)
    },
  }
}

/** Adds or replaces the entries of `kubeconfig`, from renderKubeconfig(), and makes its context current. Throws 'FileUnusable'. */
export function mergeKubeconfig(path: string, kubeconfig: string, format?: Format): Promise<void> {
  const own = JSON.parse(kubeconfig) as Fields
  const name = String(own['current-context'])
  return usable(path, async () => {
    makeDirectory(dirname(resolve(path)), 0o700)
    const merge = (config: Fields): Fields => {
      refuseClash(config, name)
      // What the user set for this same cluster, such as a namespace, outlasts a restart.
      const isRestart = holds(config, own)
      const lists = kinds.map((kind) => {
        const [old] = isRestart && kind !== 'user' ? named(config, kind, name) : []
        const entry = { ...old, name, [kind]: { ...bodyOf(old, kind), ...bodyOf(entriesOf(own, kind)[0], kind) } }
        const entries = entriesOf(config, kind).map((one) => (one['name'] === name ? entry : one))
        return [`${kind}s`, entries.includes(entry) ? entries : [...entries, entry]]
      })
      return { apiVersion: 'v1', kind: 'Config', ...config, ...Object.fromEntries(lists), 'current-context': name }
    }
    await update(path, merge, format)
  })
}

/**
 * Removes the entries of `kubeconfig`, unless another cluster of the same name has replaced them. A copy of a cluster has the same CA, so
 * the entries also stay if they lead to the server of one of the kubeconfigs in `copies`.
 *
 * If the cluster's context was current, none is current afterwards. `listed` has the files that kubectl read when the entries were added.
 * Throws 'FileUnusable'.
 */
export async function removeFromKubeconfig(
  path: string,
  kubeconfig: string,
  copies: readonly string[] = [],
  listed: readonly string[] = [],
): Promise<void> {
  const own = JSON.parse(kubeconfig) as Fields
  const name = String(own['current-context'])
  await usable(path, async () => {
    if (!existsSync(path) || (await regularTargetOf(path)) === undefined) return
    await update(path, (config) => {
      const serverOf = (one: Fields) => bodyOf(named(one, 'cluster', name)[0], 'cluster')['server']
      if (!holds(config, own) || copies.some((copy) => serverOf(JSON.parse(copy)) === serverOf(config))) return config
      const isOwn = (entry: Fields, kind: Kind) => entry['name'] === name && isTroupes(entry, kind)
      const lists = kinds.map((kind) => [`${kind}s`, entriesOf(config, kind).filter((entry) => !isOwn(entry, kind))])
      const rest: Fields = { ...config, ...Object.fromEntries(lists) }
      if (rest['current-context'] !== name || named(rest, 'context', name).length > 0) return rest
      // kubectl skips an empty current context, and takes that of a later file. A name that no context has makes it fail instead.
      const laterFiles = [listed, kubectlFiles()].flatMap((files) => filesAfter(path, files))
      const wouldSwitch = readable(laterFiles).some((later) => later['current-context'])
      return { ...rest, 'current-context': wouldSwitch ? `${name}${deletedSuffix}` : '' }
    })
  })
}

/** The other files that kubectl reads after this one, which it may know by another path. */
function filesAfter(path: string, files: readonly string[]): string[] {
  const isSame = (file: string): boolean => existsSync(file) && realpathSync(file) === realpathSync(path)
  const index = files.findIndex(isSame)
  return index < 0 ? [] : files.slice(index).filter((file) => !isSame(file))
}

/** The files that kubectl reads, in its order. */
export function kubectlFiles(variable: string = process.env['KUBECONFIG'] ?? ''): string[] {
  const listed = variable.split(delimiter).filter(Boolean)
  const home = homeDirectory()
  return listed.length > 0 ? listed.map((path) => resolve(path)) : home ? [join(home, '.kube', 'config')] : []
}

/** The files that kubectl reads if `path` is among them, or else only `path`. */
export const filesWith = (path: string): string[] => (kubectlFiles().includes(path) ? kubectlFiles() : [path])

/** The current context of the first of these files that has one, or ''. That of a deleted cluster does not count. */
export function currentContextOf(paths: readonly string[]): string {
  const names = readable(paths).map((config) => String(config['current-context'] ?? ''))
  return names.find((name) => name !== '' && !name.endsWith(deletedSuffix)) ?? ''
}

export const hasContext = (paths: readonly string[], name: string): boolean =>
  readable(paths).some((config) => named(config, 'context', name).length > 0)

/** Skips missing and invalid files. A merge reports an error if its own file is invalid. */
function readable(paths: readonly string[]): Fields[] {
  return paths.flatMap((path) => {
    try {
      return isFile(path) ? [read(path).config] : []
    } catch {
      return []
    }
  })
}

/** Each cluster has its own CA. */
function holds(config: Fields, own: Fields): boolean {
  const caOf = (one: Fields) => bodyOf(named(one, 'cluster', own['current-context'])[0], 'cluster')['certificate-authority-data']
  return caOf(config) === caOf(own)
}

function isTroupes(entry: Fields, kind: Kind): boolean {
  const body = bodyOf(entry, kind)
  if (kind === 'context') return body['cluster'] === entry['name']
  const data = body[kind === 'cluster' ? 'certificate-authority-data' : 'client-certificate-data']
  return parseCertificates(Buffer.from(String(data), 'base64').toString()).some(({ issuer }) => /^CN=troupe-.+-ca$/.test(issuer))
}

function refuseClash(config: Fields, name: string): void {
  const clash = kinds.find((kind) => named(config, kind, name).some((entry) => !isTroupes(entry, kind)))
  if (clash) throw new Error(`its ${clash} "${name}" was not written by Troupe. Rename or delete it, or give this cluster another name`)
}

function read(path: string): { text: string; config: Fields } {
  const text = existsSync(path) ? readTextFile(path) : ''
  const [{ value: config, strict } = { value: {}, strict: [] }, second] = parseYamlDocuments(text)
  if (second) throw new Error('it contains several YAML documents')
  if (strict.length > 0) throw new Error(strict.join(', '))
  const known = ['clusters', 'users', 'contexts', 'current-context', 'preferences']
  const looksLikeOne = (fields: Fields) =>
    fields['kind'] === 'Config' ||
    (fields['kind'] === undefined && (known.some((key) => key in fields) || Object.keys(fields).every((key) => key === 'apiVersion')))
  if (!isRecord(config) || !looksLikeOne(config)) throw new Error('it is not a kubeconfig')
  for (const kind of kinds) {
    const entries = entriesOf(config, kind)
    if (!Array.isArray(entries) || !entries.every(isRecord)) throw new Error(`its "${kind}s" is not a list of named entries`)
  }
  return { text, config }
}

async function update(path: string, change: (config: Fields) => Fields, format: Format = toJson): Promise<void> {
  const target = await regularTargetOf(path)
  if (target === undefined) return replaceFile(path, format(change({})))
  const locks: string[] = []
  try {
    // kubectl locks the name that it was given. The second lock covers other links to the file.
    const given = await regularTargetOf(`${path}.lock`)
    for (const lock of new Set([given ?? `${path}.lock`, `${target}.lock`])) locks.push(await takeLock(lock))
    const { text, config } = read(path)
    const changed = change(config)
    if (!isDeepStrictEqual(changed, config))
      await replaceFile(target, text.trim() === '' ? format(changed) : edit(text, config, changed), { isPrivate: true })
  } finally {
    for (const lock of locks) await rm(lock, { force: true })
  }
}

/** client-go's lock: a file that must not exist yet. */
async function takeLock(lock: string): Promise<string> {
  for (let waitedMs = 0; ; waitedMs += lockRetryMs) {
    try {
      await writeFile(lock, '', { flag: 'wx', mode: 0o600 })
      return lock
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    }
    if (waitedMs >= lockWaitMsMax) throw new Error(`it is locked. If no other program is changing it, delete "${lock}"`)
    await new Promise((resolve) => setTimeout(resolve, lockRetryMs))
  }
}

/** A JSON file stays so. */
function edit(text: string, before: Fields, after: Fields): string {
  return /^\s*\{\s*["}]/.test(text) ? toJson(after) : editYaml(text, before, after)
}

async function usable(path: string, work: () => Promise<void>): Promise<void> {
  await work().catch((cause: unknown) => {
    if (cause instanceof CodedError && cause.code === 'FileUnusable') throw cause
    throw new CodedError('FileUnusable', `Cannot update the kubeconfig "${path}": ${messageOf(cause)}`, { cause, details: { path } })
  })
}
