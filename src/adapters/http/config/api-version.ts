import { configSummaryJson } from '../../../core/nacos/encode-config-v3.ts'
import { configListItemJson } from '../../../core/nacos/encode-config.ts'
import {
  historyJson,
  historyJsonV3,
  type VersionWithContent,
} from '../../../core/nacos/encode-history.ts'
import {
  V1_CONFIG_PARAMS,
  V2_CONFIG_PARAMS,
  V3_CONFIG_PARAMS,
  type ConfigParamNames,
} from '../../../core/nacos/parse-config.ts'
import { resultMessage } from '../../../core/nacos/result.ts'
import type { Config, Release } from '../../../core/config/state.ts'
import {
  rawJsonReply,
  errorResultReply,
  resultReply,
  textReply,
  type HttpReply,
} from '../messages/send.ts'

/**
 * The differences between versions of the Nacos config API, for endpoints that all versions share.
 */
export interface ConfigApiVersion {
  readonly dialect: ConfigParamNames
  /** Builds a success response from `data`, which is already serialized as JSON. */
  readonly wrap: (data: string) => HttpReply
  /**
   * Builds a success response from the serialized JSON `data` and a status text, `message`. Only v1
   * includes the status text.
   */
  readonly report: (message: string | null, data: string) => HttpReply
  /** The response when a compare-and-swap publish fails because the config has changed. */
  readonly casFailure: HttpReply
  /** Builds the response to a failed clone or import. The HTTP status is 200. */
  readonly copyFailure: (code: CopyErrorCode, message?: string) => HttpReply
  /** The response for a history entry that does not exist. */
  readonly missingEntry: HttpReply
  /**
   * Builds the response to a listener query: the MD5 per client address for a config, or the MD5
   * per config for an address.
   */
  readonly listeners: (
    queryType: 'config' | 'ip',
    md5s: Iterable<readonly [string, string]>,
  ) => HttpReply
  readonly historyEntry: (version: VersionWithContent) => string
  /** Serializes a config for the list of a namespace's configs. */
  readonly listItem: (config: Config, release: Release) => string
}

/**
 * Nacos error codes of a clone or import: 100001 for a missing namespace, 100005 for no file,
 * 100006 for an empty selection.
 */
type CopyErrorCode = 100001 | 100005 | 100006

const NOTHING_COPIED = '{"succCount":0}'

function envelopeV1(code: number, message: string | null, data: string): HttpReply {
  return rawJsonReply(`{"code":${code},"message":${JSON.stringify(message)},"data":${data}}`)
}

function copyFailure(code: CopyErrorCode, message: string = resultMessage(code)): HttpReply {
  return envelopeV1(code, message, NOTHING_COPIED)
}

export const CONFIG_V1: ConfigApiVersion = {
  dialect: V1_CONFIG_PARAMS,
  wrap: (data) => rawJsonReply(data),
  report: (message, data) => envelopeV1(200, message, data),
  casFailure: textReply('caused: Cas publish fail, server md5 may have changed.;', 500),
  copyFailure,
  missingEntry: rawJsonReply(''),
  listeners(_queryType, md5s) {
    // The misspelling matches Nacos.
    const fields = { collectStatus: 200, lisentersGroupkeyStatus: Object.fromEntries(md5s) }
    return rawJsonReply(JSON.stringify(fields))
  },
  historyEntry: historyJson,
  listItem: configListItemJson,
}

const ENVELOPE = {
  wrap: resultReply,
  report: (_message: string | null, data: string): HttpReply => resultReply(data),
  casFailure: errorResultReply(500, 20005, 'Cas publish fail, server md5 may have changed.'),
  copyFailure,
}

export const CONFIG_V2: ConfigApiVersion = {
  ...CONFIG_V1,
  ...ENVELOPE,
  dialect: V2_CONFIG_PARAMS,
  missingEntry: resultReply('null'),
}

export const CONFIG_V3: ConfigApiVersion = {
  ...ENVELOPE,
  dialect: V3_CONFIG_PARAMS,
  missingEntry: errorResultReply(404, 20004, 'the config history entry does not exist'),
  listeners: (queryType, md5s) =>
    resultReply(JSON.stringify({ queryType, listenersStatus: Object.fromEntries(md5s) })),
  historyEntry: historyJsonV3,
  listItem: configSummaryJson,
}
