/** Subcommands of `troupe chaos`. */
import type { Command } from 'commander'
import { clusterName, integer, type Run } from './arguments.js'

export function addChaos(program: Command, run: Run): void {
  const chaos = program.command('chaos').description('Inject faults into a live cluster and check the result')
  const commands = () => import('../commands/chaos.js')
  chaos
    .command('run')
    .description('Run a fault plan while a client writes to the cluster; the exit code is the verdict')
    .argument('<plan>', 'YAML or JSON file, or a module that exports `plan`')
    .addOption(clusterName())
    .option('--ephemeral', 'Run on a temporary cluster with simulated pods')
    .option('--nodes <n>', 'With --ephemeral: number of nodes', integer, 1)
    .option('--report <file>', 'Write an HTML report to this file')
    .option('--junit <file>', 'Write a JUnit XML report to this file')
    .option('--seed <seed>', "Override the plan's seed")
    .option('--json', 'Print the full result as JSON')
    .action((plan: string, options) => run(async () => (await commands()).run(options, plan)))
  chaos
    .command('validate')
    .description('Check a fault plan without running it')
    .argument('<plan>', 'YAML or JSON file, or a module that exports `plan`')
    .option('--seed <seed>', "Override the plan's seed")
    .option('--json', 'Print the plan as JSON, with defaults filled in')
    .action((plan: string, options) => run(async () => (await commands()).validate(options, plan)))
  chaos
    .command('install')
    .description('Install the Chaos Mesh and ChaosPlan CRDs on a running cluster')
    .addOption(clusterName())
    .action((options) => run(async () => (await commands()).install(options)))
  chaos
    .command('heal')
    .description('Heal all faults and stop all plans and chaos objects, even if the API server is unreachable')
    .addOption(clusterName())
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await commands()).heal(options)))
  chaos
    .command('list-faults')
    .description('List the fault types')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await commands()).listFaults(options)))
}
