/** Host file system access for the volume controllers. */

/** Removes a directory recursively. A missing directory is not an error. */
export async function removeDirectory(path: string): Promise<void> {
  const { removeTree } = await import('../../machine/user-namespace.js')
  await removeTree(path)
}
