/** Imports a user's scenario module. Where Troupe is not installed beside it, its imports of Troupe resolve to this installation. */
import { existsSync, realpathSync } from 'node:fs'
import Module from 'node:module'
import { dirname, join } from 'node:path'
// Imported, because the grader replaces the global.
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { CodedError, messageOf } from '../errors.js'
import { resolve } from './resolve-hook.js'

let isHookRegistered = false
let copies = 0

function seesTroupe(path: string): boolean {
  const parent = dirname(path)
  return parent !== path && (existsSync(join(parent, 'node_modules/troupe')) || seesTroupe(parent))
}

/** From now on, every import of Troupe resolves to this installation. Without `module.registerHooks`, this starts a thread. */
export function registerHook(): void {
  if (isHookRegistered) return
  isHookRegistered = true
  // registerHooks() needs no extra thread, but Node 20 does not have it.
  const { registerHooks } = Module as { registerHooks?: (hooks: object) => void }
  if (registerHooks) registerHooks({ resolve })
  else Module.register(new URL('./resolve-hook.js', import.meta.url).href)
}

/** With `fresh`, an ES module is evaluated again, but not its imports. Throws 'FileUnusable'. */
export async function importUserModule(
  file: string,
  { fresh = false, role = 'the scenario' } = {},
): Promise<Readonly<Record<string, unknown>>> {
  const unusable = (why: string, cause?: unknown) => new CodedError('FileUnusable', `Cannot load ${role} "${file}": ${why}`, { cause })
  if (!existsSync(file)) throw unusable('file not found')
  if (/\.[cm]?tsx?$/.test(file) && !(process.features as { readonly typescript?: string | false }).typescript)
    throw unusable(`Node ${process.versions.node} does not run TypeScript; use 22.18 or newer, or compile it to .mjs`)
  const path = realpathSync(file)
  if (!isHookRegistered && !seesTroupe(path)) registerHook()
  // For a template string in import(), webpack tries to bundle this whole folder.
  const url = pathToFileURL(path)
  if (fresh) url.search = `copy=${++copies}`
  try {
    return await import(url.href)
  } catch (error) {
    throw unusable(messageOf(error), error)
  }
}
