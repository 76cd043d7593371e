/** Options of `troupe token` and `troupe join`. */
import type { Command } from 'commander'
import { clusterName, duration, type Run } from './arguments.js'

export function addJoin(program: Command, run: Run): void {
  addTokenCommands(program.command('token').description('Manage the bootstrap tokens with which nodes join'), run)
}

function addTokenCommands(token: Command, run: Run): void {
  const load = () => import('../commands/token.js')
  const command = (name: string, description: string) => token.command(name).description(description).addOption(clusterName())
  command('create', 'Create a token and print it')
    .option('--print-join-command', 'Print the whole troupe join command')
    .option('--ttl <time>', 'How long the token is valid; 0 means forever (default: 24h)', duration)
    .option('--description <text>', 'What the token is for')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await load()).create(options)))
  command('list', 'List tokens, without their secrets')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await load()).list(options)))
  command('delete', 'Delete a token; nodes that joined with it keep working')
    .argument('<token>', 'Token or token id')
    .action((id: string, options) => run(async () => (await load()).remove(options, id)))
}
