/**
 * Finds Raft's variables in what a student's server exposes and stores. Students choose their own names and shapes, so any may be absent.
 */
import { isRecord } from '../../../base/records.js'
import { formatValue } from '../../../kernel/trace/value.js'

/** 'notLeader': the server exposes only `isLeader: false`, so it may be a follower or a candidate. */
type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader' | 'notLeader'

export interface LogEntry {
  readonly term?: number | undefined
  /** The command as text. Empty for an entry without one. */
  readonly value: string
}

export interface Variables {
  readonly term: number | undefined
  readonly role: Role | undefined
  /** Null if the server has not voted, and undefined if the variable was not found. */
  readonly votedFor: string | null | undefined
  /** The servers that have voted for this server. */
  readonly votes: readonly string[] | undefined
  /** `omitted` counts the entries at the end that were too many to record. */
  readonly log: { readonly entries: readonly LogEntry[]; readonly omitted: number } | undefined
  readonly commitIndex: number | undefined
}

/** A field's name in lower case and without underscores, and its value. */
type Field = readonly [name: string, value: unknown]

const names = {
  term: /^(current|curr?|my|persisted)?(term|epoch)$/,
  role: /^(current|my|server|node|raft)?(role|state|status|mode|phase|type|kind)$/,
  votedFor: /^(voted?(for)?|votedto|myvote|choice)$/,
  votes: /^(votes|voters|supporters|granted)(received|granted|from|forme)?$|^(received|granted)votes$/,
  log: /^(raft|my)?(logs?|(log)?entries|journal)$/,
  commitIndex: /^(last)?commit(t?ed)?(index|idx|length|len|count)?$/,
  entryTerm: /^(t|term|epoch|termreceived)$/,
  command: /^(c|cmd|command|op|operation|value|val|data|payload)$/,
}

const depthMax = 3
const isInteger = (value: unknown): value is number => Number.isSafeInteger(value)
const ownFields = (record: object): Field[] =>
  Object.entries(record).map(([name, value]) => [name.toLowerCase().replaceAll('_', ''), value])

/**
 * Lists the fields of a state and of its nested objects, outer fields first. It skips nested objects that describe a peer, a log entry or a
 * message, because their term is not this server's.
 */
function fieldsOf(state: object, servers: readonly string[]): Field[] {
  const describesSelf = ([name, value]: Field): boolean =>
    isRecord(value) && !servers.includes(name) && !/\d$|message|msg|request|reply|response|entry|snapshot/.test(name)
  const levels = [ownFields(state)]
  while (levels.length < depthMax)
    levels.push((levels.at(-1) ?? []).filter(describesSelf).flatMap(([, value]) => ownFields(value as object)))
  return levels.flat()
}

/** The first value with a matching name that `read` accepts. */
function find<T>(fields: readonly Field[], pattern: RegExp, read: (value: unknown) => T | undefined): T | undefined {
  for (const [name, value] of fields) {
    const found = pattern.test(name) ? read(value) : undefined
    if (found !== undefined) return found
  }
  return undefined
}

const integerOf = (value: unknown): number | undefined => (isInteger(value) ? value : undefined)

const roleWords: readonly (readonly [Role, RegExp])[] = [
  ['leader', /^(l|lead(er|ing)?)$/],
  ['candidate', /^(c|candidate|campaigning)$/],
  ['preCandidate', /^pre(candidate|vote)$/],
  ['follower', /^(f|follow(er|ing)?)$/],
]

function roleOf(value: unknown): Role | undefined {
  const word = typeof value === 'string' ? value.toLowerCase().replace(/^symbol|[^a-z]/g, '') : ''
  return roleWords.find(([, pattern]) => pattern.test(word))?.[0]
}

function roleIn(fields: readonly Field[]): Role | undefined {
  const flag = (pattern: RegExp) => find(fields, pattern, (value) => (typeof value === 'boolean' ? value : undefined))
  const isLeader = flag(/^(is|am)?lead(er|ing)$/)
  const isCandidate = flag(/^(is|am)?candidate$/)
  const role = find(fields, names.role, roleOf) ?? (isLeader ? 'leader' : isCandidate ? 'candidate' : undefined)
  if (role || isLeader === undefined) return role
  return isCandidate === undefined ? 'notLeader' : 'follower'
}

/** Formats a command. An operation of the key-value lab becomes text such as "put x a". */
function commandText(command: unknown): string {
  if (command === undefined || command === null) return ''
  if (typeof command === 'string') return command
  if (isRecord(command) && typeof command['type'] === 'string' && typeof command['key'] === 'string')
    return [command['type'], command['key'], commandText(command['value'])].join(' ').trim()
  return formatValue(command)
}

/** Reads `{ term, command }`, `[term, command]`, a term alone or a command alone. */
function entryOf(item: unknown): LogEntry {
  if (isInteger(item)) return { term: item, value: '' }
  if (Array.isArray(item) && isInteger(item[0])) return { term: item[0], value: commandText(item[1]) }
  if (!isRecord(item)) return { value: commandText(item) }
  const fields = ownFields(item)
  const rest = Object.entries(item).filter(([name]) => !names.entryTerm.test(name.toLowerCase()) && !/^(i|idx|index)$/.test(name))
  const named = 'key' in item ? undefined : find(fields, names.command, (value) => value)
  const command = named !== undefined ? named : rest.length > 1 ? Object.fromEntries(rest) : rest[0]?.[1]
  return { term: find(fields, names.entryTerm, integerOf), value: commandText(command) }
}

/** Reads an array, or a Map by index. */
function logOf(value: unknown): Variables['log'] {
  const isByIndex = isRecord(value) && Object.keys(value).every((key) => /^(\d+|…)$/.test(key))
  const items: unknown[] | undefined = Array.isArray(value) ? value : isByIndex ? Object.values(value) : undefined
  if (!items) return undefined
  // encodeValue() ends a list that is too long with the number of the other items.
  const last = items.at(-1)
  const omitted = Number((typeof last === 'string' && /^(?:… )?(\d+) more$/.exec(last)?.[1]) || 0)
  const entries = (omitted > 0 ? items.slice(0, -1) : items).map(entryOf)
  // Many solutions fill index 0, so that their array has the paper's indexes.
  const hasFiller = entries[0] !== undefined && (entries[0].term === undefined ? entries[0].value === '' : entries[0].term <= 0)
  return { entries: entries.slice(hasFiller ? 1 : 0), omitted }
}

export function variablesOf(state: Readonly<Record<string, unknown>>, servers: readonly string[]): Variables {
  const fields = fieldsOf(state, servers)
  const isServer = (value: unknown): value is string => servers.includes(value as string)
  const voteOf = (value: unknown) => (isServer(value) ? value : value === null || value === '' ? null : undefined)
  const votersOf = (value: unknown): string[] | undefined => {
    if (Array.isArray(value)) return value.every(isServer) ? value : undefined
    return isRecord(value) && Object.keys(value).every(isServer) ? servers.filter((name) => value[name]) : undefined
  }
  // A term and a vote must be stored atomically, so they are often one pair.
  const pair = find(fields, /term|epoch|vote|ballot|state|meta/, (value) =>
    Array.isArray(value) && isInteger(value[0]) && voteOf(value[1]) !== undefined ? (value as [number, unknown]) : undefined,
  )
  const votedFor = find(fields, names.votedFor, voteOf)
  return {
    term: find(fields, names.term, integerOf) ?? pair?.[0],
    role: roleIn(fields),
    votedFor: votedFor === undefined ? voteOf(pair?.[1]) : votedFor,
    votes: find(fields, names.votes, votersOf),
    log: find(fields, names.log, logOf),
    commitIndex: find(fields, names.commitIndex, integerOf),
  }
}
