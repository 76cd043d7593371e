/** Splits a method's path, such as 'client.get'. A method of the cluster itself, such as 'apply', has no group. */
export function splitMethodPath(path: string): [name: string, group: string | undefined] {
  const [name = '', group] = path.split('.').reverse()
  return [name, group]
}
