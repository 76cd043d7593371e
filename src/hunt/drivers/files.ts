import { readFile, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { parseYamlDocuments } from '../../api/codec/yaml.js'
import { CodedError, messageOf } from '../../base/errors.js'

const fileMiBMax = 16

/** Reads a file with one YAML or JSON document. Throws 'FileUnusable'. */
export async function readDocument(path: string): Promise<unknown> {
  try {
    const stats = await stat(path)
    if (!stats.isFile() || stats.size > fileMiBMax * 2 ** 20) throw new Error(`it is not a regular file of at most ${fileMiBMax} MiB`)
    const documents = parseYamlDocuments(await readFile(path, 'utf8'))
    if (documents.length !== 1) throw new Error(`expected one YAML document, found ${documents.length}`)
    return documents[0]?.value
  } catch (error) {
    throw new CodedError('FileUnusable', `Cannot read "${path}": ${messageOf(error)}`, { cause: error })
  }
}

export const besideFile = (file: string, path: string): string => resolve(dirname(file), path)
