/**
 * Interprets the words of a command line that belong to no flag. In `--manifests a.yaml b.yaml -- npm test`, which a shell glob produces,
 * b.yaml is another manifest and must never be run as the command.
 */
import { statSync } from 'node:fs'
import type { Command } from 'commander'
import { isRunnable } from '../../base/machine/spawn-command.js'

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory()
  } catch {
    return false
  }
}

/** Rewrites `--manifests a.yaml b.yaml` to `--manifests a.yaml --manifests b.yaml`. */
function withManifestFlags(words: readonly string[]): string[] {
  const result: string[] = []
  for (const word of words) {
    const followsPath = result.at(-2) === '--manifests' || result.at(-1)?.startsWith('--manifests=')
    result.push(...(followsPath && !word.startsWith('-') ? ['--manifests', word] : [word]))
  }
  return result
}

/**
 * Sets up the parsing of a subcommand that runs a program, as in `troupe up -- npm test`. Published versions of Troupe accept the program
 * without the leading `--`, even if it has a `--` of its own, as in `troupe up npm test -- --watch`. So a stray word before `--` gets a
 * warning if it is a program, and is refused otherwise.
 */
export function takeTrailingCommand(command: Command): void {
  const parse = command.parseOptions.bind(command)
  command.parseOptions = (args) => {
    const start = commandStartIn(command, args)
    const parsed = parse([...withManifestFlags(args.slice(0, start)), ...args.slice(start)])
    const word = args[start]
    if (word === undefined || word === '--' || !args.includes('--', start) || parsed.unknown.length > 0) return parsed
    if (!isRunnable(word))
      command.error(`error: unexpected argument '${word}' before --. To give a flag several values, repeat it or separate them by commas.`)
    process.stderr.write(`Warning: the command starts at "${word}", before the --. Put -- in front of the command.\n`)
    return parsed
  }
}

/** The index of `--`, or of the first word that is neither a flag, a flag's value nor a further path of --manifests. */
function commandStartIn(command: Command, args: readonly string[]): number {
  let isAfterManifests = false
  for (let i = 0; i < args.length; i++) {
    const word = args[i] as string
    if (word === '--') return i
    if (word.startsWith('-')) {
      const flag = command.options.find(({ long, short }) => word === long || word === short)
      if (flag?.required || (flag?.optional && !args[i + 1]?.startsWith('-'))) i++
      isAfterManifests = word.split('=')[0] === '--manifests'
      continue
    }
    // If a word names both a folder and a program, it is a path only if a later -- starts the command.
    const isPath = /\.(ya?ml|json)$/.test(word) || (isDirectory(word) && (args.includes('--', i) || !isRunnable(word)))
    if (!(isAfterManifests && isPath)) return i
  }
  return args.length
}

/** Sets up a subcommand whose only argument is a plan file. If the plan comes first, --manifests takes all the paths that follow it. */
export function takeSeveralManifests(command: Command): void {
  const parse = command.parseOptions.bind(command)
  command.parseOptions = (args) => {
    const hasPlanFirst = commandStartIn(command, args) < args.findIndex((word) => word.split('=')[0] === '--manifests')
    return parse(hasPlanFirst ? withManifestFlags(args) : args)
  }
}

/** Sets up the syntax `COMMAND [flags] ARGUMENT [flags] [--] PROGRAM ...`. As with `docker exec`, flags after PROGRAM belong to PROGRAM. */
export function takeCommandAfterArgument(command: Command): void {
  const parse = command.parseOptions.bind(command)
  command.parseOptions = (args) => {
    const argument = commandStartIn(command, args)
    const start = args[argument] === '--' ? argument : argument + 1 + commandStartIn(command, args.slice(argument + 1))
    return parse(start >= args.length || args[start] === '--' ? args : args.toSpliced(start, 0, '--'))
  }
}
