/** `troupe envtest`: writes the `etcd`, `kube-apiserver` and `kubectl` launchers and prints their directory. */

import { createHash } from 'node:crypto'
import { existsSync, lstatSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { delimiter, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError, messageOf } from '../../base/errors.js'
import { limits } from '../../base/limits.js'
import { makeDirectory } from '../../cluster/drivers/data-dir.js'
import { writeAtomically } from '../../kernel/drivers/atomic-write.js'
import { exitCodes } from '../exit-codes.js'
import { print } from '../output.js'
import { home } from '../registry.js'

export interface EnvtestOptions {
  readonly controllers?: boolean
  readonly nodes: number
  readonly dir?: string
  readonly json?: boolean
}

const header = '#!/bin/sh\n# Written by `troupe envtest`.\n'
const main = fileURLToPath(new URL('../envtest/main.js', import.meta.url))

const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`
const launcher = (...command: string[]): string => `${header}exec ${command.map(quoted).join(' ')} "$@"\n`

export async function envtest({ nodes, controllers = nodes > 0, dir, json = false }: EnvtestOptions): Promise<number> {
  if (process.platform === 'win32')
    throw new CodedError('InvalidOption', 'Cannot write envtest launchers on Windows: they are shell scripts. Use WSL 2.')
  // envtest hides the launchers' output, so a bad count is reported here.
  if (nodes > limits.simulatedNodesMax)
    throw new CodedError('InvalidOption', `--nodes is ${nodes}, it must be at most ${limits.simulatedNodesMax}`)
  const extras = JSON.stringify({ controllers, nodes })
  const kubectl = await findKubectl()
  const scripts = {
    etcd: launcher(process.execPath, main, 'etcd', extras),
    'kube-apiserver': launcher(process.execPath, main, 'kube-apiserver', extras),
    kubectl: kubectl ? launcher(kubectl) : `${header}echo 'kubectl was not on PATH when "troupe envtest" ran' >&2\nexit 127\n`,
  }
  const digest = createHash('sha256').update(JSON.stringify(scripts)).digest('hex').slice(0, 12)
  const path = resolve(dir ?? join(process.env['XDG_CACHE_HOME'] || join(home('XDG_CACHE_HOME'), '.cache'), 'troupe', 'envtest', digest))
  await writeLaunchers(path, scripts).catch((cause: unknown) => {
    throw new CodedError('FileUnusable', `Cannot write envtest launchers to "${path}": ${messageOf(cause)}`, { cause, details: { path } })
  })
  print({ path, controllers, nodes }, json, () => path)
  return exitCodes.ok
}

async function writeLaunchers(directory: string, scripts: Readonly<Record<string, string>>): Promise<void> {
  for (const name of Object.keys(scripts))
    if (isBrokenLink(join(directory, name)) || (await isOtherProgram(join(directory, name))))
      throw new Error(`its "${name}" was not written by Troupe; choose another --dir`)
  await makeDirectory(directory)
  // Another test run may be executing the file.
  for (const [name, script] of Object.entries(scripts)) await writeAtomically(join(directory, name), script, { mode: 0o755 })
}

async function findKubectl(): Promise<string | undefined> {
  for (const directory of (process.env['PATH'] ?? '').split(delimiter).filter(Boolean)) {
    const path = resolve(directory, 'kubectl')
    if (await isOtherProgram(path).catch(() => false)) return path
  }
  return undefined
}

const isBrokenLink = (path: string): boolean => !existsSync(path) && lstatSync(path, { throwIfNoEntry: false }) !== undefined

/** Whether the file exists and is not one of these launchers. */
async function isOtherProgram(path: string): Promise<boolean> {
  if (!existsSync(path)) return false
  const file = await open(path)
  const { buffer } = await file.read(Buffer.alloc(header.length)).finally(() => file.close())
  return buffer.toString() !== header
}
