/** A user's scenario from a module of theirs: loaded once in each thread that plays it. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { CodedError, messageOf } from '../base/errors.js'
import { ownScenario } from '../sim/own-scenario.js'
import type { Scenario } from '../sim/scenarios/scenario.js'

const loaded = new Map<string, Promise<Scenario>>()

/**
 * The scenario that a module exports: as `scenario`, as its default, or as its exports themselves when `play` is one of them. Throws
 * 'FileUnusable' for what cannot be loaded, 'InvalidScenario' for what is no scenario.
 */
export function loadScenario(file: string): Promise<Scenario> {
  const path = resolve(file)
  const found = loaded.get(path) ?? load(file, path)
  loaded.set(path, found)
  return found
}

async function load(file: string, path: string): Promise<Scenario> {
  if (!existsSync(path)) throw new CodedError('FileUnusable', `Cannot load the scenario "${file}": file not found`)
  if (/\.[cm]?tsx?$/.test(path) && !(process.features as { readonly typescript?: string | false }).typescript)
    throw new CodedError(
      'FileUnusable',
      `Cannot load the scenario "${file}": Node ${process.versions.node} does not run TypeScript; use 22.18 or newer, or compile it to .mjs`,
    )
  let exports: Readonly<Record<string, unknown>>
  try {
    exports = (await import(pathToFileURL(path).href)) as Readonly<Record<string, unknown>>
  } catch (error) {
    throw new CodedError('FileUnusable', `Cannot load the scenario "${file}": ${messageOf(error)}`)
  }
  const exported = exports['scenario'] ?? exports['default'] ?? ('play' in exports ? { ...exports } : undefined)
  if (exported === undefined) {
    const names = Object.keys(exports).join(', ') || 'nothing'
    throw new CodedError('InvalidScenario', `Cannot run ${file}: it must export \`scenario\` or \`play\`, but exports ${names}`)
  }
  return ownScenario(exported, file)
}
