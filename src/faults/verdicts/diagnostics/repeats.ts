/** Keeps a report from stating a cause more than once, when several pods, Events or sections share it. */
import type { Blocker, Explanation, ObjectName } from '../../../kubernetes/why/explanation.js'
import { blockerLines, printable } from '../../../kubernetes/why/format.js'

/** Returns the message with what the report has already stated replaced by "(see above)". `about` is the name of the message's object. */
export type Once = (message: string, about?: string) => string

const reference = '(see above)'
/** Shorter messages, such as "Completed", are never replaced, because they can be part of another message by coincidence. */
const messageLengthMin = 16
/** Matches details that differ between occurrences of one problem: uids, IP addresses before a port, durations and token volume names. */
const incidentals =
  /\b[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}\b|\b\d+(\.\d+){3}(?=:\d)|(?<= )(\d+[hm])*\d+(\.\d+)?m?s\b|kube-api-access-\w+/g

/** The suffix that a controller appends to its own name to name a pod: five random characters, or an ordinal. */
export const replicaSuffix = /-([bcdfghj-np-tv-z2-9]{5}|\d+)$/

/** Normalizes a message, so that replicas with the same problem give the same text. `about` is the name of the message's object. */
export function gistOf(message: string, about = ''): string {
  const text = message.trim().replace(/\s+/g, ' ').replace(incidentals, '*')
  // Only a replica's name is replaced. A name such as `api` can also be that of an image or a Secret, which distinguishes two causes.
  return replicaSuffix.test(about) ? text.replace(new RegExp(`(?<![a-z\\d])${about.replace(/\W/g, '\\$&')}(?![a-z\\d-])`, 'g'), '*') : text
}

/** Returns the blockers and, recursively, their own blockers. */
export const flatten = (blockers: readonly Blocker[]): Blocker[] => blockers.flatMap((one) => [one, ...flatten(one.blockers)])

/** Returns a function that shortens the repeated messages of one report. The messages in `answers`, from `why`, count as already stated. */
export function statedOnce(answers: readonly Explanation[]): Once {
  const stated = flatten(answers.flatMap(({ blockers = [] }) => blockers)).map(({ message, object }) => gistOf(message, object.name))
  const quoted = new Set<string>()
  return (message, about) => {
    const gist = gistOf(message, about)
    if (gist.length < messageLengthMin) return message
    const isStated = stated.some((one) => one.includes(gist))
    // An Event often puts a word or two before the message of a container's state.
    const rest = [...quoted].reduce((text, one) => text.replace(one, reference), message)
    stated.push(gist)
    quoted.add(message)
    return isStated ? reference : rest
  }
}

const titleOf = ({ kind, namespace, name }: ObjectName): string => printable(`${kind} ${namespace ? `${namespace}/` : ''}${name}`)

/** Returns a key that is equal for two root causes that are the same problem. */
function causeOf({ object, reason, message }: Blocker): string {
  if (object.kind === 'Pod') return `${object.namespace} ${reason} ${gistOf(message, object.name)}`
  return `${titleOf(object)} ${reason} ${reason === 'NotFound' ? '' : message}`
}

/**
 * Formats the explanations that `why` gave for several objects. If all root causes of an object have been shown for an earlier object, it
 * is only named in a line "The same cause as for ...".
 */
export function answerLines(answers: readonly Explanation[]): string[] {
  const firstWith = new Map<string, string>()
  const shown: string[] = []
  const sharing = new Map<string, string[]>()
  const telling = answers.filter(({ blockers = [] }) => blockers.length > 0)
  const spansNamespaces = new Set(telling.map(({ object }) => object.namespace)).size > 1
  let heading = ''
  // If no answer has a blocker, the first is shown, because it lists what was checked.
  for (const answer of telling.length > 0 ? telling : answers.slice(0, 1)) {
    const roots = flatten(answer.blockers ?? []).filter(({ blockers }) => blockers.length === 0)
    const causes = roots.map(causeOf)
    const title = titleOf(answer.object)
    if (causes.length > 0 && causes.every((one) => firstWith.has(one))) {
      const earlier = [...new Set(causes.map((one) => firstWith.get(one)))].join(' and ')
      sharing.set(earlier, [...(sharing.get(earlier) ?? []), title])
      continue
    }
    for (const cause of causes) if (!firstWith.has(cause)) firstWith.set(cause, title)
    const [first = '', ...rest] = blockerLines(answer).map(({ depth, text }) => `${'  '.repeat(depth)}${text}`)
    // An explanation omits the namespace of objects in its own namespace, so the heading names it if there are several.
    const { namespace } = answer.object
    const next = spansNamespaces && namespace ? `${first.slice(0, -1)} in the namespace ${namespace}:` : first
    if (next !== heading) shown.push(next)
    shown.push(...rest)
    heading = rest.length > 0 && rest.every((line) => line.startsWith(' ')) ? next : ''
  }
  return [...shown, ...[...sharing].map(([earlier, titles]) => `The same cause as for ${earlier}: ${titles.join(', ')}`)]
}
