/** A session as the parameters of a link: `seed`, `actions` (JSON in base64url), the time `at`, and the `hash` at that time. */
import { fromUrlAlphabet, textOfBase64, toBase64Url } from '../../base/bytes.js'
import { CodedError } from '../../base/errors.js'
import { checkAction, type TimedAction } from './actions.js'
import { limits } from './limits.js'

export interface Link {
  readonly seed: string
  /** Actions after `at` happen when the run goes on. */
  readonly actions: readonly TimedAction[]
  readonly at: number
  /** What a replay to `at` should give. */
  readonly hash?: string
}

const subject = 'Cannot open the link'
export const invalidLink = (reason: string): CodedError => new CodedError('InvalidOption', `${subject}: ${reason}`)

export const encodeActions = (actions: readonly TimedAction[]): string => toBase64Url(new TextEncoder().encode(JSON.stringify(actions)))

export function formatLink({ seed, actions, at, hash }: Link): string {
  const optional = { ...(hash && { hash }), ...(actions.length > 0 && { actions: encodeActions(actions) }) }
  return new URLSearchParams({ seed, at: String(at), ...optional }).toString()
}

/** Takes a whole URL or only its parameters. Without parameters, it gives a new cluster. Throws 'InvalidOption'. */
export function parseLink(text: string): Link {
  const params = readParams(text, ['seed', 'at', 'hash', 'actions'])
  const seed = seedOf(params)
  const hash = params.get('hash')
  if (hash !== null && !/^[0-9a-f]{16}$/.test(hash)) throw invalidLink('"hash" must be 16 hexadecimal digits')
  const actions = decodeActions(params.get('actions'))
  return { seed, actions, at: timeOf(params, actions, limits.virtualMs), ...(hash !== null && { hash }) }
}

export function readParams(text: string, names: readonly string[]): URLSearchParams {
  const params = new URLSearchParams(text.slice(text.lastIndexOf('?') + 1).trim())
  for (const [name] of params) {
    if (!names.includes(name)) throw invalidLink(`unknown parameter "${name.slice(0, 60)}"; a link has ${names.join(', ')}`)
    if (params.getAll(name).length > 1) throw invalidLink(`"${name}" is given twice`)
  }
  return params
}

export function seedOf(params: URLSearchParams): string {
  const seed = params.get('seed') ?? '1'
  if (seed === '' || seed.length > limits.seedCharacters) throw invalidLink(`the seed must have 1 to ${limits.seedCharacters} characters`)
  return seed
}

/** The default is the time of the last action. */
export function timeOf(params: URLSearchParams, actions: readonly { readonly at: number }[], msMax: number): number {
  const at = params.get('at') ?? String(actions.at(-1)?.at ?? 0)
  if (!/^\d+$/.test(at) || Number(at) > msMax) throw invalidLink(`"at" must be a whole number of milliseconds up to ${msMax}`)
  return Number(at)
}

function decodeActions(encoded: string | null): TimedAction[] {
  if (encoded === null) return []
  if (encoded.length > limits.linkCharacters) throw invalidLink(`its actions take more than ${limits.linkCharacters} characters`)
  let list: unknown
  try {
    list = JSON.parse(textOfBase64(fromUrlAlphabet(encoded)))
  } catch {
    throw invalidLink('its actions are damaged. Check that the whole link was copied')
  }
  if (!Array.isArray(list) || list.length > limits.actions) throw invalidLink(`its actions must be a list of at most ${limits.actions}`)
  const actions = list.map((one, i) => checkAction(one, `${subject}: action ${i + 1}`))
  const early = actions.findIndex(({ at }, i) => at <= (actions[i - 1]?.at ?? 0))
  if (early >= 0) throw invalidLink(`action ${early + 1} is not later than the one before it`)
  return actions
}
