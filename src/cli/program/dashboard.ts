import { type Command, Option } from 'commander'
import { clusterName, integer, type Run } from './arguments.js'

export function addDashboard(program: Command, run: Run): void {
  program
    .command('dashboard')
    .description("Start a cluster's web dashboard, print its URL and open it")
    .addOption(clusterName())
    .option('--port <port>', 'Port on 127.0.0.1 (default: a free port)', integer)
    .option('--no-open', 'Only print the URL')
    .option('--json', 'Print JSON')
    .addOption(new Option('--stop', 'Stop the dashboard and revoke its token').conflicts(['port', 'open', 'json']))
    .action((options) => run(async () => (await import('../commands/dashboard.js')).dashboard(options)))
}
