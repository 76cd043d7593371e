/** Waits for an event about the object with this name, and returns its message. */
export async function eventOf(cluster, name, reason, pattern = /./) {
  const fieldSelector = `involvedObject.name=${name},reason=${reason}`
  for await (const { object } of cluster.client.watch('events', {
    fieldSelector,
    allNamespaces: true,
    signal: AbortSignal.timeout(30_000),
  }))
    if (pattern.test(object.message)) return object.message
  throw new Error(`No ${reason} event matching ${pattern} on ${name}`)
}
