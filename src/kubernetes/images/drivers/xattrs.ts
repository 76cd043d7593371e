/** Sets extended attributes. Node has no call for them, so python3 does it, or else setcap for file capabilities alone. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { messageOf } from '../../../base/errors.js'
import { findTool } from '../../../base/machine/host-tools.js'
import { capabilityXattr, readable } from '../file-tree.js'

/** All strings are byte strings. `path` is relative to the root. */
export type Xattr = readonly [path: string, name: string, value: string]

const run = promisify(execFile)
const warningsMax = 10

/** Prints a list with the error for each attribute, or an empty string. */
const pythonProgram = `import json, os, sys
def set(*fields):
    path, name, value = (field.encode('latin-1') for field in fields)
    try: os.setxattr(os.fsencode(sys.argv[1]) + path, name, value, follow_symlinks=False)
    except OSError as error: return error.strerror
    return ''
json.dump([set(*fields) for fields in json.loads(sys.stdin.buffer.read())], sys.stdout)`

/** Returns warnings about the attributes that could not be set. */
export async function setXattrs(root: string, xattrs: readonly Xattr[]): Promise<string[]> {
  if (xattrs.length === 0) return []
  const errors = await withPython(root, xattrs).catch(() => withSetcap(root, xattrs))
  const warnings = xattrs.flatMap(([path, name], index) => {
    const what = name === capabilityXattr ? `the file capabilities of ${path} were` : `the extended attribute ${name} of ${path} was`
    return errors[index] ? [`${readable(what)} not restored: ${errors[index]}`] : []
  })
  const more = warnings.splice(warningsMax).length
  return more > 0 ? [...warnings, `${more} more extended attributes were not restored`] : warnings
}

async function withPython(root: string, xattrs: readonly Xattr[]): Promise<string[]> {
  // Isolated mode ignores the working directory and the user's Python settings.
  const running = run(findTool('python3') ?? 'python3', ['-I', '-S', '-c', pythonProgram, root], { maxBuffer: Number.POSITIVE_INFINITY })
  running.child.stdin?.on('error', () => {}).end(JSON.stringify(xattrs))
  return JSON.parse((await running).stdout)
}

async function withSetcap(root: string, xattrs: readonly Xattr[]): Promise<string[]> {
  const setcap = findTool('setcap')
  const errors: string[] = []
  for (const [path, name, value] of xattrs) {
    try {
      // Arguments are text, and another byte sequence could name another file.
      if (setcap === undefined || name !== capabilityXattr || readable(path).includes('\ufffd')) throw new Error('python3 is missing')
      await run(setcap, [capabilityText(Buffer.from(value, 'latin1')), root + readable(path)])
      errors.push('')
    } catch (error) {
      errors.push(messageOf(error).trim())
    }
  }
  return errors
}

/** Turns the kernel's `vfs_cap_data` (flags, then permitted and inheritable words for each 32 capabilities) into setcap's notation. */
function capabilityText(data: Buffer): string {
  if (data.length < 20) throw new Error('the attribute cannot be decoded')
  const isSet = (offset: number, bit: number) => ((data.readUInt32LE(offset + 8 * (bit >> 5)) >>> (bit & 31)) & 1) === 1
  const clauses = ['=']
  for (let capability = 0; capability < 64; capability++) {
    const sets = (isSet(4, capability) ? 'p' : '') + (isSet(8, capability) ? 'i' : '')
    if (sets !== '') clauses.push(`${capability}+${sets}${isSet(0, 0) ? 'e' : ''}`)
  }
  return clauses.join(' ')
}
