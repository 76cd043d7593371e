/**
 * Changes this process's environment variables for a test. Never assign a new object to `process.env`: on Node 24.24, child processes
 * ignore that object, so a test that sets PATH in it would run the machine's real programs.
 */

type Variables = Readonly<Record<string, string | undefined>>

/** Leaves exactly these variables set, and returns a function that restores the earlier ones. */
function replaceVariables(variables: Variables): () => void {
  const earlier = { ...process.env }
  for (const name of Object.keys(earlier)) delete process.env[name]
  for (const [name, value] of Object.entries(variables)) if (value !== undefined) process.env[name] = value
  return () => void replaceVariables(earlier)
}

/** Until the test ends, this process and its children have only these variables. */
export function useEnvironment(t, variables: Variables): void {
  t.teardown(replaceVariables(variables))
}

/** While `work` runs, this process and its children have only these variables. */
export async function withEnvironment<T>(variables: Variables, work: () => T | Promise<T>): Promise<T> {
  const restore = replaceVariables(variables)
  try {
    return await work()
  } finally {
    restore()
  }
}
