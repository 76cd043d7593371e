/** Writes the command that replays a plan of `troupe hunt`: the user's own command, without the flags of a search. */
import { shellOf } from '../base/shell.js'
import { secretMark } from '../faults/verdicts/masking/report-fields.js'
import { SecretValues } from '../faults/verdicts/secrets.js'
import { ownCredentials } from '../finders/hunt/own-credentials.js'
import type { HuntFlags } from './hunt-options.js'

/** These choose points, or say where the search's own output goes. */
const ofSearch: readonly (keyof HuntFlags)[] = [
  ...(['faults', 'allowDrift', 'random', 'seed', 'explore', 'field', 'shard', 'resume', 'learnOnly', 'plan'] as const),
  ...(['jobs', 'budget', 'allowPartial', 'shrink', 'wholeRuns', 'report', 'junit', 'json', 'quiet', 'verbose', 'name'] as const),
]
const counts: readonly (keyof HuntFlags)[] = ['replicas', 'nodes']
const defaultOut = 'hunt-results'

function wordsOfFlag(name: keyof HuntFlags, value: unknown): string[] {
  const flag = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
  if (value === true) return [flag]
  if (typeof value === 'number' && !counts.includes(name)) return [flag, value % 1000 === 0 ? `${value / 1000}s` : `${value}ms`]
  return [value ?? []].flat().flatMap((one) => [flag, String(one)])
}

/**
 * `command` is the operator's. Credentials are masked, as in a result. A report that `isSaved` may be uploaded, so it also lacks the values
 * of --set, which a chart can put into a Secret.
 */
export function replayCommand(flags: HuntFlags, command: readonly string[], planFile: string, isSaved: boolean): string {
  const { service, check, reset, workloadCommand, set = [], out } = flags
  const shellLines = [service, check, reset, workloadCommand].flatMap((line) => line ?? [])
  const secrets = new SecretValues()
  for (const entry of ownCredentials({ command, service: shellLines, set }, process.env)) secrets.add(entry)
  const shown = {
    ...flags,
    set: isSaved ? set.map((setting) => setting.replace(/=.*/s, `=${secretMark}`)) : set,
    out: out === defaultOut ? undefined : out,
  }
  const kept = (Object.entries(shown) as [keyof HuntFlags, unknown][]).filter(([name]) => !ofSearch.includes(name))
  const flagWords = kept.flatMap(([name, value]) => wordsOfFlag(name, value)).map((word) => secrets.mask(word))
  const words = ['troupe', 'hunt', ...flagWords, '--plan', planFile, ...(command.length > 0 ? ['--', ...command] : [])]
  return words.map(shellOf(process).word).join(' ')
}
