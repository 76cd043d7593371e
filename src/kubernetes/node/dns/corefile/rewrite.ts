/** CoreDNS's rewrite plugin, for names. Its rules see names with their trailing dot. */
import { type Regex, regexOf } from '../../../api/regex.js'
import { type DnsRecord, emptyResponse } from '../message.js'
import { decoded, isDomainName, normalize, type Plugin } from './plugin.js'
import { CorefileError, type Directive } from './syntax.js'

/** Returns undefined for a name that it does not match. */
type Rewriter = (name: string) => string | undefined

export interface RewriteRule {
  readonly question: Rewriter
  /** For the names of the response's records, and for the names in their data. */
  readonly names: readonly Rewriter[]
  readonly values: readonly Rewriter[]
  readonly continues: boolean
}

const patternLengthMax = 1_024
const absolute = (name: string): string => `${normalize(name)}.`

export function parsePattern(pattern: string): Regex {
  if (pattern.length > patternLengthMax) throw new CorefileError(`a pattern has more than ${patternLengthMax} characters`)
  const regex = regexOf(pattern)
  if (typeof regex === 'string') throw new CorefileError(regex)
  return regex
}

function regexRewriter(pattern: string, replacement: string): Rewriter {
  const regex = parsePattern(pattern)
  const group = /\{(\d+)\}/g
  const missing = [...replacement.matchAll(group)].find(([, number]) => Number(number) > regex.groupCount())
  if (missing) throw new CorefileError(`"${pattern}" has no group ${missing[0]}`)
  return (name) => {
    const matcher = regex.matcher(name)
    return matcher.find() ? absolute(replacement.replace(group, (_, number) => matcher.group(Number(number)) ?? '')) : undefined
  }
}

function nameRewriter(kind: string, pattern: string, replacement: string): Rewriter {
  const from = absolute(pattern)
  const to = absolute(replacement)
  switch (kind.toLowerCase()) {
    case 'exact':
      return (name) => (name === from ? to : undefined)
    case 'prefix':
      return (name) => (name.startsWith(from) ? to + name.slice(from.length) : undefined)
    case 'suffix':
      return (name) => (name.endsWith(from) ? name.slice(0, -from.length) + to : undefined)
    case 'substring':
      return (name) => (name.includes(from) ? name.split(from).join(to) : undefined)
    case 'regex':
      return regexRewriter(pattern, replacement)
    default:
      throw new CorefileError(`"${kind}" is not exact, prefix, suffix, substring or regex`)
  }
}

/** `rewrite [continue|stop] name [KIND] FROM TO [answer auto|answer name FROM TO|answer value FROM TO]...`, or the same in a block. */
export function parseRewrite({ args, block = [] }: Directive): RewriteRule {
  const words = [...args, ...block.flatMap((line) => [line.name, ...line.args])]
  const mode = /^(continue|stop)$/i.test(words[0] ?? '') ? words.shift()?.toLowerCase() : 'stop'
  const field = words.shift() ?? ''
  if (field.toLowerCase() !== 'name') throw new CorefileError(`only "name" rules are supported, not "${field}"`)
  if (words.length === 2) words.unshift('exact')
  const [kind = '', from, to] = words.splice(0, 3)
  if (from === undefined || to === undefined) throw new CorefileError('a rule needs a name and its replacement')
  const rule = { question: nameRewriter(kind, from, to), names: [] as Rewriter[], values: [] as Rewriter[], continues: mode === 'continue' }
  while (words.length > 0) {
    if (words[0] === 'answer') words.shift()
    const part = words.shift()
    if (part === 'auto') continue
    const [pattern, replacement] = words.splice(0, 2)
    if ((part !== 'name' && part !== 'value') || pattern === undefined || replacement === undefined)
      throw new CorefileError('a rule may end only in "answer auto", "answer name FROM TO" or "answer value FROM TO"')
    rule[part === 'name' ? 'names' : 'values'].push(regexRewriter(pattern, replacement))
  }
  return rule
}

/** Records always get back the name that was asked for, as with `answer auto`, because resolvers discard records of other names. */
export function rewrite(rules: readonly RewriteRule[]): Plugin {
  return async (request, next) => {
    const { question } = request
    const applied: RewriteRule[] = []
    let name = absolute(question.name)
    for (const rule of rules) {
      const rewritten = rule.question(name)
      if (rewritten === undefined) continue
      name = rewritten
      if (!isDomainName(normalize(name))) return emptyResponse('SERVFAIL')
      applied.unshift(rule)
      if (!rule.continues) break
    }
    if (applied.length === 0) return next(request)
    const response = await decoded(next, request, { ...question, name: normalize(name) })
    const revert = (text: string, part: 'names' | 'values'): string => {
      if (absolute(text) === name && (part === 'names' || applied.every(({ values }) => values.length === 0))) return question.name
      const reverted = normalize(applied.flatMap((rule) => rule[part]).reduce((now, rewriter) => rewriter(now) ?? now, absolute(text)))
      return isDomainName(reverted) ? reverted : text
    }
    const revertRecord = ({ name: owner, ttl, data }: DnsRecord): DnsRecord => ({
      name: revert(owner, 'names'),
      ttl,
      data: 'target' in data ? { ...data, target: revert(data.target, 'values') } : data,
    })
    return { ...response, answers: response.answers.map(revertRecord), additionals: response.additionals.map(revertRecord) }
  }
}
