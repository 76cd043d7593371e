/** Gives files of the host to the engine's `build` or `cp`. */
import { copyFileSync, createReadStream, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TarFile, writeTar } from '../../kubernetes/images/drivers/tar.js'
import { type RunOptions, runEngine } from '../local-clusters/container-engine.js'
import type { EngineInfo } from './engine-info.js'

/** By relative path with forward slashes: the host's path of a file, or its content. */
export type FileSet = ReadonlyMap<string, string | Buffer>

/**
 * Runs the command that `argumentsFor` returns for the files' location. Docker gets a tar stream, because as a snap it cannot see the
 * temporary directory. Podman gets a directory, because it would only write such a stream to disk itself.
 */
export async function sendFiles(
  { engine, isPodman }: EngineInfo,
  files: FileSet,
  argumentsFor: (source: string) => string[],
  options: RunOptions,
): Promise<string> {
  if (!isPodman) return runEngine(engine, argumentsFor('-'), { ...options, input: writeTar(tarFiles(files)) })
  const directory = mkdtempSync(join(tmpdir(), 'troupe-files-'))
  try {
    for (const [name, source] of files) {
      const target = join(directory, name)
      mkdirSync(dirname(target), { recursive: true })
      if (typeof source === 'string') copyFileSync(source, target)
      else writeFileSync(target, source)
    }
    // A relative source has no drive letter to be taken for a container's name.
    return await runEngine(engine, argumentsFor('./.'), { ...options, cwd: directory })
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  }
}

function* tarFiles(files: FileSet): Generator<TarFile> {
  for (const [name, source] of files)
    yield typeof source === 'string'
      ? { name, size: statSync(source).size, content: createReadStream(source) }
      : { name, size: source.length, content: [source] }
}
