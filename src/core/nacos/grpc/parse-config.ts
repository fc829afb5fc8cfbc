import { CairnError } from '../../../kernel/errors.ts'
import type { ConfigPublication } from '../../config/mutations.ts'
import type { ReleaseChannel, ConfigRef, ConfigReader } from '../../config/state.ts'
import type { ListenedConfig } from '../config-listeners.ts'
import { PARAM_LENGTH_MAX, type ParamName } from '../param-names.ts'
import type { RequestParams } from '../params.ts'
import { parseAuthor, parseChannel, parseConfigRef, parsePublication } from '../parse-config.ts'
import * as messages from '../error-messages.ts'
import { truncateClientText, type JsonBody } from '../body.ts'

/** The config fields that clients send in `additionMap`. */
const DETAILS = [
  'tag',
  'appName',
  'type',
  'encryptedDataKey',
  'config_tags',
  'desc',
  'use',
  'effect',
  'schema',
  'changeMessage',
  'src_user',
] as const satisfies readonly ParamName[]

export function parseGrpcConfigRef(body: JsonBody): ConfigRef {
  return parseConfigRef(paramsOf(body, ['dataId', 'group', 'tenant'], true))
}

export interface PublishRequest {
  readonly config: ConfigRef
  readonly publication: ConfigPublication
  readonly author: string
}

export function parsePublish(body: JsonBody): PublishRequest {
  const details = body.object('additionMap')
  const params = new Map([
    ...paramsOf(body, ['content'], true),
    ...(details === undefined ? [] : paramsOf(details, DETAILS, false)),
  ])
  const headers = { betaIps: details?.text('betaIps') ?? '', casMd5: body.text('casMd5') }
  return {
    config: parseGrpcConfigRef(body),
    publication: parsePublication(params, headers),
    author: parseAuthor(params),
  }
}

/** Returns the release channel that a request's tag selects. */
export function parseTag(body: JsonBody): ReleaseChannel {
  return parseChannel(paramsOf(body, ['tag'], false))
}

/**
 * Returns the address and tag that determine which release of a config a client receives. A tag in
 * the request body takes precedence over `clientTag`, the client-wide default.
 */
export function parseReader(body: JsonBody, address: string, clientTag: string): ConfigReader {
  const requestedTag = body.shortText('tag')
  return {
    address,
    tag: requestedTag || truncateClientText(clientTag),
    isTagRequired: requestedTag !== '',
  }
}

export interface BatchListenRequest {
  readonly watched: readonly ListenedConfig[]
  /** True to start listening, false to stop. */
  readonly isWatch: boolean
}

/**
 * Parses a batch listen request. Invalid names are skipped, so the client's other configs still
 * work.
 */
export function parseListen(body: JsonBody): BatchListenRequest {
  const watched = body
    .objects('configListenContexts')
    .flatMap((context): readonly ListenedConfig[] => {
      try {
        const md5 = context.shortText('md5')
        const tenant = context.shortText('tenant')
        return [{ ref: parseGrpcConfigRef(context), md5, tenant }]
      } catch (error) {
        if (error instanceof CairnError) return []
        throw error
      }
    })
  return { watched, isWatch: body.flag('listen', true) }
}

/** Copies body fields into request parameters. With `includeAbsent`, missing fields become ''. */
function paramsOf(
  body: JsonBody,
  names: readonly ParamName[],
  includeAbsent: boolean,
): RequestParams {
  const params = new Map<ParamName, string>()
  for (const name of names) {
    const raw = body.text(name)
    const text = name === 'content' ? raw : raw.trim()
    if (text.length > PARAM_LENGTH_MAX[name]) {
      throw new CairnError('invalid_argument', messages.tooLong(name, PARAM_LENGTH_MAX[name]))
    }
    if (text !== '' || includeAbsent) params.set(name, text)
  }
  return params
}
