import { readFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { messageOf } from '../../../base/errors.js'
import { unreadable } from '../../../kubernetes/client/drivers/user-file.js'

/** For a file that hunt wrote itself, which can exceed the limits of a user's YAML. Throws 'FileUnusable'. */
export async function readJson(path: string): Promise<unknown> {
  try {
    return JSON.parse(await readFile(path, 'utf8'))
  } catch (error) {
    throw unreadable(path, messageOf(error))
  }
}

export const besideFile = (file: string, path: string): string => resolve(dirname(file), path)
