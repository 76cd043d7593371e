/** `troupe kind`. */
import type { Command } from 'commander'
import type { Run } from './arguments.js'

export function addKind(program: Command, run: Run): void {
  program
    .command('kind')
    .description('Print a directory for the PATH with a kind program, so that scripts written for kind run on Troupe')
    .action(() => run(async () => (await import('../commands/kind.js')).kind()))
}
