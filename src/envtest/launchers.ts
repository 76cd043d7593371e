/** Writes the shell scripts that envtest runs as `etcd`, `kube-apiserver` and `kubectl`. */
import { createHash } from 'node:crypto'
import { existsSync, lstatSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { delimiter, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError, messageOf } from '../base/errors.js'
import type { KubernetesVersion } from '../base/kubernetes-version.js'
import { posixShell } from '../base/shell.js'
import { writeAtomically } from '../machine/atomic-write.js'
import { cacheDirectory } from '../machine/cache-directory.js'
import { makeDirectory } from '../machine/make-directory.js'

/** What `troupe envtest` passes to main.ts through the scripts. */
export interface Settings {
  /** All, none, or a list as for kube-controller-manager's --controllers, which may also name 'scheduler'. */
  readonly controllers: boolean | readonly string[]
  readonly nodes: number
  readonly kubernetesVersion?: KubernetesVersion | undefined
  /** For the setup-envtest stand-in: the value of --dir. */
  readonly dir?: string | undefined
  /** Makes the launchers fail with this message. */
  readonly refusal?: string
}

/** The first lines of every file, by which Troupe recognizes its own. */
export const header = '#!/bin/sh\n# Written by `troupe envtest`.\n'
const main = fileURLToPath(new URL('../cli/envtest/main.js', import.meta.url))

const script = (...command: string[]): string => `${header}exec ${command.map(posixShell.quote).join(' ')} "$@"\n`

/** By default V8 compiles on four threads, which on a small machine take the cores from the first requests. */
const poolSizeByCores = '--v8-pool-size=0'

/** A script that runs main.ts as the named program. */
export const launcher = (name: string, settings: Settings): string =>
  script(process.execPath, poolSizeByCores, main, name, JSON.stringify(settings))

/** Returns the directory, for KUBEBUILDER_ASSETS. Throws 'FileUnusable'. */
export async function writeLaunchers(settings: Settings, dir: string | undefined): Promise<string> {
  const kubectl = await findKubectl()
  const scripts = {
    etcd: launcher('etcd', settings),
    'kube-apiserver': launcher('kube-apiserver', settings),
    kubectl: kubectl ? script(kubectl) : `${header}echo 'kubectl was not on PATH when "troupe envtest" ran' >&2\nexit 127\n`,
  }
  const directory = directoryFor(scripts, dir)
  await writeFiles(directory, scripts)
  return directory
}

/** Without `dir`, each content has its own directory in the cache, so runs with different options do not disturb each other. */
export function directoryFor(content: unknown, dir: string | undefined): string {
  const digest = createHash('sha256').update(JSON.stringify(content)).digest('hex').slice(0, 12)
  return resolve(dir ?? join(cacheDirectory('envtest'), digest))
}

/** Writes nothing if one of the names is taken by a file that Troupe did not write. Throws 'FileUnusable'. */
export async function writeFiles(path: string, files: Readonly<Record<string, string>>): Promise<void> {
  try {
    for (const name of Object.keys(files))
      if (isBrokenLink(join(path, name)) || (await isForeign(join(path, name))))
        throw new Error(`its "${name}" was not written by Troupe; choose another --dir`)
    makeDirectory(path, 0o700)
    // Another test run may be executing the file.
    for (const [name, text] of Object.entries(files)) await writeAtomically(join(path, name), text, { mode: 0o755 })
  } catch (cause) {
    throw new CodedError('FileUnusable', `Cannot write envtest launchers to "${path}": ${messageOf(cause)}`, { cause, details: { path } })
  }
}

async function findKubectl(): Promise<string | undefined> {
  for (const directory of (process.env['PATH'] ?? '').split(delimiter).filter(Boolean)) {
    const path = resolve(directory, 'kubectl')
    if (await isForeign(path).catch(() => false)) return path
  }
  return undefined
}

const isBrokenLink = (path: string): boolean => !existsSync(path) && lstatSync(path, { throwIfNoEntry: false }) !== undefined

/** Whether the file exists and was not written by Troupe. */
async function isForeign(path: string): Promise<boolean> {
  if (!existsSync(path)) return false
  const file = await open(path)
  const { buffer } = await file.read(Buffer.alloc(header.length)).finally(() => file.close())
  return buffer.toString() !== header
}
