/**
 * Parses etcd's data-driven test files. A case consists of comments, a command with its input, a line of dashes, and the expected output up
 * to an empty line. The files are in the reference data beside the repository, or in TROUPE_REFERENCE.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { noReference, reference } from '../../../kubernetes/api/reference.js'

/** The reason to skip the tests, or false. */
export const skip = noReference

export interface Case {
  readonly file: string
  /** The file, and the line where the expected output ends. */
  readonly name: string
  readonly command: string
  /** The command's arguments, as words and by name. A list such as (1,2) is one value. */
  readonly words: readonly string[]
  readonly args: ReadonlyMap<string, string>
  /** The lines between the command and the dashes, joined with spaces. */
  readonly input: string
  readonly expected: string
}

export function dataFiles(folder: string): string[] {
  return readdirSync(reference('raft-scripts', folder)).sort()
}

export function casesOf(folder: string, file: string): Case[] {
  const found: Case[] = []
  let head: string[] = []
  let body: string[] | undefined
  for (const [at, line] of [...readFileSync(reference('raft-scripts', folder, file), 'utf8').split('\n'), ''].entries()) {
    if (body === undefined && line === '----') body = []
    else if (body === undefined) {
      if (line !== '' && !line.startsWith('#')) head.push(line)
    } else if (line !== '') body.push(line)
    else {
      found.push(parseCase(file, at, head, body))
      head = []
      body = undefined
    }
  }
  return found
}

function parseCase(file: string, line: number, head: readonly string[], body: readonly string[]): Case {
  const [first = '', ...rest] = head
  const [command = '', ...words] = first.split(/\s+(?![^(]*\))/)
  const args = new Map([...first.matchAll(/([\w-]+)=(\([^)]*\)|\S+)/g)].map((match) => [match[1] ?? '', match[2] ?? '']))
  return { file, name: `${file}:${line}`, command, words, args, input: rest.join(' '), expected: body.join('\n') }
}

/** Splits a list such as "(1,2)" or "1". */
export function listOf(text = ''): string[] {
  return text
    .replace(/[()]/g, '')
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '')
}
