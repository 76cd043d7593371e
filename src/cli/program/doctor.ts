/** `troupe doctor`. */
import type { Command } from 'commander'
import { duration, type Run } from './arguments.js'

export function addDoctor(program: Command, run: Run): void {
  program
    .command('doctor')
    .description('Check this machine and print a fix for each problem; exits 1 if a check fails')
    .option('--registry <host>', 'Registry to check, through its mirrors and the proxy', 'docker.io')
    .option('--no-registry', 'Make no network request')
    .option('--timeout <time>', 'Time to wait for the registry (default: 10s)', duration)
    .option('--data-dir <dir>', 'Check this place for data instead of the default')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await import('../commands/doctor.js')).doctor(options)))
}
