import { configMaps } from 'troupe/sim'

export async function play({ client }) {
  await client.list(configMaps)
}
