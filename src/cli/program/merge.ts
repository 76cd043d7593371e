/** `troupe merge`. */
import type { Command } from 'commander'
import { type Run, verboseReport } from './arguments.js'

export function addMerge(program: Command, run: Run): void {
  program
    .command('merge')
    .description('Merge the results of the shards of a hunt or a chaos search; the exit code is the verdict')
    .argument(
      '<results...>',
      "For each shard: a hunt's --out folder or hunt-result.json, or a file with the --json output of a chaos search",
    )
    .option('--out <dir>', "Folder for the findings' plan files, the report and a hunt's hunt-result.json", 'merged-results')
    .option('--report <file>', 'Path of the HTML report (default: report.html in the --out folder)')
    .option('--junit <file>', 'Also write the result as JUnit XML')
    .option('--json', 'Print the full result as JSON')
    .addOption(verboseReport())
    .action((paths: string[], options) => run(async () => (await import('../commands/merge.js')).merge(options, paths)))
}
