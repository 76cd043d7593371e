/** Separates a subcommand's own words from those of the program that it runs. */
import type { Command } from 'commander'

/** Sets up the syntax `COMMAND [flags] [-- PROGRAM ...]`. A stray word before `--` is refused, so that it is never run as a program. */
export function takeTrailingCommand(command: Command): void {
  const parse = command.parseOptions.bind(command)
  command.parseOptions = (args) => {
    const end = args.includes('--') ? args.indexOf('--') : args.length
    const { operands, unknown } = parse(args.slice(0, end))
    if (operands.length > 0)
      command.error(
        `error: unexpected argument '${operands[0]}'. Put -- in front of a command. To give a flag several values, repeat it or separate them by commas.`,
      )
    return { operands: args.slice(end + 1), unknown }
  }
}

/** Sets up the syntax `COMMAND [flags] ARGUMENT [flags] [--] PROGRAM ...`. As with `docker exec`, flags after PROGRAM belong to PROGRAM. */
export function takeCommandAfterArgument(command: Command): void {
  const parseUntilOperand = command.passThroughOptions().parseOptions.bind(command)
  command.parseOptions = (args) => {
    const before = parseUntilOperand(args)
    const [argument, ...rest] = before.operands
    if (argument === undefined) return before
    const after = parseUntilOperand(rest)
    return { operands: [argument, ...after.operands], unknown: after.unknown }
  }
}
