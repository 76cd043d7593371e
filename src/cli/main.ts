#!/usr/bin/env node
/** `troupe`: parses the command line, runs one command, turns failures into exit codes. Commands live in commands/. */
import { CommanderError } from 'commander'
import { messageOf } from '../base/errors.js'
import { escapeWorkflowCommands } from '../base/platform/workflow-commands.js'
import { requireNode } from '../base/require-node.js'
import { exitCodeOf, exitCodes } from './exit-codes.js'
import { exitAfterOutput, ignoreClosedPipe } from './output.js'
import { afterUsageError } from './program/check.js'
import { refuseOtherToolsCommand } from './program/other-tools.js'
import { buildProgram } from './program/program.js'

async function main(): Promise<void> {
  // libuv reads this when its pool is first used. With more threads, the replicas' fsyncs do not wait for each other.
  process.env['UV_THREADPOOL_SIZE'] ??= '12'
  ignoreClosedPipe()
  escapeWorkflowCommands()
  let code: number = exitCodes.ok
  const program = buildProgram(async (work) => {
    code = await work()
  })
  try {
    requireNode(process.versions)
    refuseOtherToolsCommand(program, process.argv.slice(2))
    await program.parseAsync()
  } catch (error) {
    if (error instanceof CommanderError) {
      code = error.exitCode === 0 ? exitCodes.ok : exitCodes.usage
      if (code !== exitCodes.ok) await afterUsageError(process.argv.slice(2))
    } else {
      process.stderr.write(`troupe: ${messageOf(error)}\n`)
      code = exitCodeOf(error)
    }
  }
  await exitAfterOutput(code)
}

await main()
