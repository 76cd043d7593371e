import { readFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { messageOf } from '../../base/errors.js'
import { readYamlFile, unreadable } from '../../client/drivers/user-file.js'

/** Reads a file with one YAML or JSON document, or with none if `ifEmpty` is given. Throws 'FileUnusable'. */
export async function readDocument(path: string, ifEmpty?: unknown): Promise<unknown> {
  const [document, ...others] = await readYamlFile(path, { regularOnly: true, rules: 'specification' })
  if (!document && ifEmpty) return ifEmpty
  if (!document) throw unreadable(path, 'the file is empty')
  if (others.length > 0) throw unreadable(path, `expected one YAML document, found ${others.length + 1}`)
  return document.value
}

/** For a file that hunt wrote itself, which can exceed the limits of a user's YAML. Throws 'FileUnusable'. */
export async function readJson(path: string): Promise<unknown> {
  try {
    return JSON.parse(await readFile(path, 'utf8'))
  } catch (error) {
    throw unreadable(path, messageOf(error))
  }
}

export const besideFile = (file: string, path: string): string => resolve(dirname(file), path)
