/**
 * Decides what the words on a command line are that belong to no flag. In `--manifests a.yaml b.yaml -- npm test`, which a shell glob
 * produces, b.yaml is another manifest and must never be run as the command.
 */
import { statSync } from 'node:fs'
import type { Command } from 'commander'
import { isRunnable } from '../../machine/spawn-command.js'

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory()
  } catch {
    return false
  }
}

/** Repeats --manifests before each further path that follows it. */
function withManifestFlags(words: readonly string[]): string[] {
  const result: string[] = []
  for (const word of words) {
    const followsPath = result.at(-2) === '--manifests' || result.at(-1)?.startsWith('--manifests=')
    result.push(...(followsPath && !word.startsWith('-') ? ['--manifests', word] : [word]))
  }
  return result
}

/**
 * For a command that runs another one. Published versions of Troupe accept that one without the leading `--`, even if it has a `--` of its
 * own, as in `troupe up npm test -- --watch`. So a word before `--` is refused only if it is not a program.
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
    // Without a later --, a folder with the name of a program is that program.
    const isPath = /\.(ya?ml|json)$/.test(word) || (isDirectory(word) && (args.includes('--', i) || !isRunnable(word)))
    if (!(isAfterManifests && isPath)) return i
  }
  return args.length
}

/** For a command whose one argument is a plan file. If the plan comes before --manifests, every word after that flag is a path. */
export function takeSeveralManifests(command: Command): void {
  const parse = command.parseOptions.bind(command)
  command.parseOptions = (args) => {
    const hasPlanFirst = commandStartIn(command, args) < args.findIndex((word) => word.split('=')[0] === '--manifests')
    return parse(hasPlanFirst ? withManifestFlags(args) : args)
  }
}

/** For `COMMAND [flags] ARGUMENT [flags] [--] PROGRAM ...`. As with `docker exec`, the flags after PROGRAM are its own. */
export function takeCommandAfterArgument(command: Command): void {
  const parse = command.parseOptions.bind(command)
  command.parseOptions = (args) => {
    const argument = commandStartIn(command, args)
    const start = args[argument] === '--' ? argument : argument + 1 + commandStartIn(command, args.slice(argument + 1))
    return parse(start >= args.length || args[start] === '--' ? args : args.toSpliced(start, 0, '--'))
  }
}
