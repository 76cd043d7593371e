/** Options of `troupe search`. */
import { type Command, Option } from 'commander'
import { clusterName, duration, instant, integer, type Run } from './arguments.js'

const time = (text: string): number => (text.includes('-') ? instant(text) : Date.now() - duration(text))

export function addSearch(program: Command, run: Run): void {
  program
    .command('search')
    .description('Search the pod and actor logs collected by the logs add-on')
    .argument('[text]', 'Text that the line contains, in any case')
    .addOption(clusterName())
    .option('-e, --regex <pattern>', 'Regular expression (RE2) that the line matches')
    .option('-n, --namespace <name>', 'Namespace (default: all)')
    .option('-p, --pod <name>', 'Pod name; * is a wildcard')
    .option('-c, --container <name>', 'Container name')
    .option('-l, --selector <selector>', 'Pod label selector')
    .option('--node <name>', 'Node name')
    .option('--actor <name>', 'Actor name; * is a wildcard')
    .addOption(new Option('--source <source>', 'Search only pods or only actors').choices(['pod', 'actor']))
    .option('--since <time>', 'Earliest time: an age such as 10m, or an RFC 3339 time', time)
    .option('--until <time>', 'Latest time, in the same forms', time)
    .option('--limit <n>', 'Print the newest n matches, at most 10000', integer, 1000)
    .option('--json', 'Print one JSON object per line')
    .action((text: string | undefined, options) => run(async () => (await import('../commands/search.js')).search({ ...options, text })))
}
