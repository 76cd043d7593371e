/** Subcommands of `troupe federation`. */
import type { Command } from 'commander'
import { clusterName, duration, listed, type Run } from './arguments.js'

export function addFederation(program: Command, run: Run): void {
  const federation = program.command('federation').description('Manage the members of a hub started with "troupe up --federation"')
  const commands = () => import('../commands/federation.js')
  const subcommand = (name: string, description: string) =>
    federation
      .command(name)
      .description(description)
      .addOption(clusterName())
      .option('--kubeconfig <file>', "The hub's kubeconfig, instead of --name")
      .option('--timeout <time>', 'Fail after this long (default: 60s)', duration)
      .option('--json', 'Print JSON')
  subcommand('join', 'Register a member cluster, or update its address and credentials')
    .argument('<member>', 'Name of the member')
    .requiredOption('--cluster-kubeconfig <file>', "The member's kubeconfig")
    .option('--cluster-context <name>', "Context in the member's kubeconfig (default: the current one)")
    .option('--labels <key=value,...>', 'Labels by which policies can select the member', listed, [])
    .action((member: string, options) => run(async () => (await commands()).join(member, options)))
  subcommand('unjoin', 'Delete the propagated objects from a member and remove it')
    .argument('<member>', 'Name of the member')
    .option('--keep-resources', 'Do not contact the member, and leave the propagated objects there')
    .action((member: string, options) => run(async () => (await commands()).unjoin(member, options)))
  subcommand('members', 'List the members and their health').action((options) => run(async () => (await commands()).members(options)))
}
