/** The program behind the scripts of `troupe kind`. Its first argument is `kind`, `claims` or `engine`. */
import { messageOf } from '../../base/errors.js'
import { exitCodes } from '../exit-codes.js'
import { exitAfterOutput, ignoreClosedPipe } from '../output.js'
import { helpOf, isQuiet, parseCommandLine } from './command-line.js'
import { kindVersion, log, printLines, versionLine } from './output.js'

async function runKind(words: readonly string[]): Promise<void> {
  const line = parseCommandLine(words)
  const { path, flags } = line
  if (flags.version) return printLines([`kind version ${kindVersion}+troupe`])
  if (flags.help || path === '') return printLines([helpOf(path)])
  switch (path) {
    case 'version':
      return printLines([flags.quiet ? kindVersion : versionLine])
    case 'create cluster':
      return (await import('./create.js')).createCluster(line)
    case 'delete cluster':
      return (await import('./delete.js')).deleteCluster(line)
    case 'delete clusters':
      return (await import('./delete.js')).deleteClusters(line)
    case 'get clusters':
      return (await import('./get.js')).getClusters()
    case 'get nodes':
      return (await import('./get.js')).getNodes(line)
    case 'get kubeconfig':
      return (await import('./get.js')).getKubeconfig(line)
    case 'export kubeconfig':
      return (await import('./export.js')).exportKubeconfig(line)
    case 'export logs':
      return (await import('./export.js')).exportLogs(line)
    case 'load docker-image':
      return (await import('./load.js')).loadImages(line)
    case 'load image-archive':
      return (await import('./load.js')).loadArchives(line)
    default:
      printLines([helpOf(path)])
      throw new Error('Subcommand is required')
  }
}

/**
 * Serves the wrapper script of docker, podman or nerdctl. The script first calls with the mode `claims`, which exits with 0 if Troupe
 * handles the command. In that case it calls again with the mode `engine`, which runs the command.
 */
async function runForEngine(mode: string, [engine = '', ...words]: readonly string[]): Promise<number> {
  const action = await (await import('./engine.js')).actionFor(engine, words)
  if (!action) return exitCodes.failed
  return mode === 'claims' ? exitCodes.ok : action()
}

/** As in kind, every failure has the exit code 1. */
async function main([mode = '', ...words]: readonly string[]): Promise<number> {
  ignoreClosedPipe()
  if (mode === 'kind' && isQuiet(words)) process.stderr.write = (...[, done]: unknown[]) => (typeof done === 'function' && done()) || true
  try {
    if (mode !== 'kind') return await runForEngine(mode, words)
    await runKind(words)
    return exitCodes.ok
  } catch (error) {
    log(`ERROR: ${messageOf(error)}`)
    return exitCodes.failed
  }
}

await exitAfterOutput(await main(process.argv.slice(2)))
