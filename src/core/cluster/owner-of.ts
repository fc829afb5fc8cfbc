/**
 * Returns the cluster member responsible for a service, by rendezvous hashing (Thaler and
 * Ravishankar, 1998). When one of n members joins or leaves, only its share of the services, about
 * 1/n, changes owner.
 */
export function ownerOf<Name extends string>(service: string, liveMembers: readonly Name[]): Name {
  const [first] = liveMembers
  if (first === undefined) throw new RangeError('expected at least one live member')
  const serviceHash = hash(service)
  let owner = first
  let highest = -1
  for (const name of liveMembers) {
    const mixed = mix(serviceHash ^ hash(name))
    if (mixed < highest || (mixed === highest && name > owner)) continue
    owner = name
    highest = mixed
  }
  return owner
}

/** Returns the 32-bit FNV-1a hash of `text`, with its bits mixed further by `mix`. */
function hash(text: string): number {
  let sum = 0x811c9dc5
  for (let i = 0; i < text.length; i++) sum = Math.imul(sum ^ text.charCodeAt(i), 0x01000193)
  return mix(sum)
}

/** Integer avalanche function (`lowbias32` by Chris Wellons). */
function mix(value: number): number {
  let x = value ^ (value >>> 16)
  x = Math.imul(x, 0x21f0aaad)
  x = Math.imul(x ^ (x >>> 15), 0x735a2d97)
  return (x ^ (x >>> 15)) >>> 0
}
