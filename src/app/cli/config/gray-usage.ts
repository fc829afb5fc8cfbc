import { parseIpAddress } from '../../../kernel/address.ts'
import { isOn, unknownVerbMessage, type FlagValues, checkArgumentCount } from '../flags.ts'

/** The positional arguments of each subcommand of `cairn config gray`. */
const ARGUMENTS = {
  start: 'DATAID FILE',
  show: 'DATAID',
  stop: 'DATAID',
  promote: 'DATAID',
} as const

type Action = keyof typeof ARGUMENTS

/** The flags that apply only to `cairn config gray`. */
export const GRAY_FLAGS = ['tag', 'ips', 'beta'] as const
export type GrayFlag = (typeof GRAY_FLAGS)[number] | 'force'

/** Selects a tagged release, or the beta release if `tag` is undefined. */
export interface GraySelector {
  readonly tag: string | undefined
  /** The client addresses of a beta release that is being started. */
  readonly addresses: readonly string[]
}

/** The parsed arguments of `cairn config gray`. */
export interface GrayArgs {
  readonly action: Action
  readonly dataId: string
  readonly file: string
  /** Undefined only for a `show` that lists all gray releases. */
  readonly selector: GraySelector | undefined
}

/** Parses the arguments of `cairn config gray`. Returns an error message if they are invalid. */
export function parseGrayCommand(
  [action = '', ...positionals]: readonly string[],
  flags: FlagValues<GrayFlag>,
): GrayArgs | string {
  if (!isAction(action)) return unknownVerbMessage('config gray', action, Object.keys(ARGUMENTS))
  const command = `config gray ${action}`
  const error = checkArgumentCount(command, ARGUMENTS[action], positionals)
  if (error !== undefined) return error
  const selector = parseSelector(action, flags)
  if (typeof selector === 'string') return selector
  const [dataId = '', file = ''] = positionals
  if (flags.has('force') && action !== 'promote' && action !== 'start')
    return '--force applies only to config gray start and promote'
  return { action, dataId, file, selector }
}

function parseSelector(
  action: Action,
  flags: FlagValues<GrayFlag>,
): GraySelector | string | undefined {
  const tag = flags.get('tag')?.trim()
  const ips = flags.get('ips')
  const isBeta = ips !== undefined || isOn(flags, 'beta')
  // The server reads an empty tag as the formal release.
  if (tag === '') return '--tag cannot be empty'
  if (tag?.includes('=') === true) {
    return '--tag takes only the value of the label Vipserver-Tag, such as --tag blue'
  }
  if (action !== 'start' && ips !== undefined) return '--ips applies only to config gray start'
  if (tag !== undefined && !isBeta) return { tag, addresses: [] }
  if (action === 'show' && !isBeta) return undefined
  if (tag !== undefined || (action === 'start' ? ips === undefined : !isBeta)) {
    const beta = action === 'start' ? '--ips ADDRESS,...' : '--beta'
    return `config gray ${action} needs either --tag TAG or ${beta}`
  }
  const addresses: string[] = []
  for (const text of ips?.split(',') ?? []) {
    // Store each address in the form in which lists show its client.
    const address = parseIpAddress(text.trim())?.replace(/^::ffff:(?=.*\.)/, '')
    if (address === undefined) return `--ips must list IP addresses, but has "${text.trim()}"`
    addresses.push(address)
  }
  return { tag, addresses }
}

function isAction(name: string): name is Action {
  return Object.hasOwn(ARGUMENTS, name)
}
