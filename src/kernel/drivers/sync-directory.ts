import { open } from 'node:fs/promises'

/** Makes the names in a directory durable. Does nothing on Windows, which refuses to flush a directory. */
export async function syncDirectory(directory: string): Promise<void> {
  if (process.platform === 'win32') return
  const handle = await open(directory, 'r')
  await handle.sync().finally(() => handle.close())
}
