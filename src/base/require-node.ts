import { CodedError } from './errors.js'

/** Throws 'NodeRequired' under Bun and Deno, whose worker threads and TLS differ from Node's. `versions` is process.versions. */
export function requireNode({ bun, deno }: Readonly<Record<string, string | undefined>>): void {
  const engine = bun ? `Bun ${bun}` : deno && `Deno ${deno}`
  if (engine)
    throw new CodedError('NodeRequired', `Troupe needs Node.js, and this is ${engine}. Run the program with "node", or use "npx troupe".`)
}
