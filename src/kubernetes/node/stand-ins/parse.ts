/** Validates a list of stand-ins. */
import {
  anyArray,
  anyObject,
  anything,
  convert,
  type Fail,
  formatPath,
  integer,
  list,
  object,
  parse,
  pipe,
  required,
  string,
  strings,
  trueOrFalse,
  where,
} from '../../../base/schema.js'
import type { StandIn } from './config.js'

/** {port:NAME}, in the command of an exec. */
export const portReference = /\{port:([^}]*)\}/g

const port = integer(1, 65_535)
const pattern = where(string, 'a pattern that is not empty', (text) => text !== '')
const some = where(anyArray, 'a list of 1 to 100 items', ({ length }) => length > 0 && length <= 100)
const isHeader = ([name, value]: [string, unknown]): boolean => /^[\w-]+$/.test(name) && typeof value === 'string' && /^[ -~]*$/.test(value)

const response = object({
  method: where(string, 'a method in upper case', (text) => /^[A-Z]+$/.test(text)),
  path: where(string, 'a path without a query', (text) => /^[/*][^?]*$/.test(text)),
  status: integer(200, 599),
  headers: where(anyObject, 'header names with ASCII strings', (headers) => Object.entries(headers).every(isHeader)),
  body: anything,
})

const fields = object({
  name: required(where(string, 'at most 63 lower-case letters, digits and dashes', (name) => /^[a-z0-9-]{1,63}$/.test(name))),
  namespace: pattern,
  pod: pattern,
  container: pattern,
  image: pattern,
  ports: pipe(some, list(port)),
  exec: pattern,
  reply: string,
  stderr: string,
  exitCode: integer(0, 255),
  http: pipe(some, list(response)),
  command: where(
    strings,
    'a list of strings with the program and its arguments',
    (words) => Boolean(words[0]) && !words.join().includes('\0'),
  ),
  hostPort: port,
  fresh: trueOrFalse,
  startSeconds: integer(1, 3_600),
})

function problemOf(one: StandIn, all: readonly StandIn[]): string | undefined {
  const given = (...names: (keyof StandIn)[]): string[] => names.filter((name) => one[name] !== undefined)
  const { name, ports, command } = one
  if (all.find((other) => other.name === name) !== one) return `repeats the name "${name}"`
  if (given('ports', 'exec').length !== 1) return 'needs either ports or exec'
  if (ports && given('reply', 'http', 'command', 'hostPort').length !== 1) return 'needs exactly one of reply, http, command and hostPort'
  const [misplaced] = ports ? given('stderr', 'exitCode') : given('http', 'hostPort')
  if (misplaced) return `has ${misplaced}, which needs ${ports ? 'exec' : 'ports'}`
  const [fixed] = given('reply', 'stderr', 'exitCode')
  if (!ports && Boolean(fixed) === Boolean(command)) return 'needs either a command, or reply, stderr or exitCode'
  const [ofServer] = given('fresh', 'startSeconds')
  if (ofServer && !(ports && command)) return `has ${ofServer}, which needs ports and a command`
  const line = command?.join(' ') ?? ''
  if (ports && command && !line.includes('{port}')) return 'needs {port} in its command, for the port to listen on'
  if (!ports && /(?<!\$)\{(port|dir)\}/.test(line)) return 'has {port} or {dir}, which need ports'
  for (const [text, target] of line.matchAll(portReference))
    if (ports || !all.some((other) => other.name === target && other.ports && (other.command || other.hostPort)))
      return `has ${text}, which needs exec, and a stand-in of that name with a server`
  return undefined
}

const schema = convert(list(fields), (parsed, fail: Fail) => {
  const all = parsed as StandIn[]
  for (const [index, one] of all.entries()) {
    const problem = problemOf(one, all)
    if (problem) fail(problem, index)
  }
  return all
})

export const parseStandIns = (value: unknown, toError: (problem: string) => Error): StandIn[] =>
  parse(schema, value, (problem) =>
    toError(
      problem.type === 'unknown-field'
        ? `standIns has the unknown field "${problem.name}"`
        : `${formatPath(['standIns', ...problem.path])} ${problem.message}`,
    ),
  )
