/** `troupe envtest`. */
import type { Command } from 'commander'
import { integer, type Run } from './arguments.js'

export function addEnvtest(program: Command, run: Run): void {
  program
    .command('envtest')
    .description("Print a KUBEBUILDER_ASSETS directory that runs controller-runtime's envtest on Troupe")
    .option('--controllers', 'Also run the built-in controllers and the scheduler')
    .option('--nodes <count>', 'Number of simulated nodes; more than 0 implies --controllers', integer, 0)
    .option('--dir <path>', 'Write the launchers here instead of under ~/.cache/troupe/envtest')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await import('../commands/envtest.js')).envtest(options)))
}
