/** Directories of the cluster's machine, for who looks after volumes. */

/** Removes a directory and all in it; one that is not there is no error. */
export async function removeDirectory(path: string): Promise<void> {
  const { removeTree } = await import('../../kernel/drivers/user-namespace.js')
  await removeTree(path)
}
