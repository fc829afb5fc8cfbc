import { asObject, asString, parseJson, type JsonObject } from '../../kernel/json.ts'
import { requiredTemplate, templateWarning } from './chats.ts'
import type { WebhookConfig, TemplateName } from './webhook.ts'

/** A webhook endpoint's response to a delivery attempt. */
export interface WebhookResponse {
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number
  /** The start of the response body, or the error if there was no response. */
  readonly text: string
  /** The delay that a valid `Retry-After` header requests. */
  readonly retryAfterMs?: number | undefined
}

/**
 * Describes the result code that a chat service puts in the body of a 2xx response. Delivery
 * succeeded only if the code is present and 0.
 */
interface ResultCode {
  /** Names of the JSON field that holds the code: the current name first, then older names. */
  readonly fields: readonly string[]
  /**
   * The codes for a message that is too long, is malformed, or has a forbidden text or link. After
   * any other code, such as that of a wrong token, the queue is kept.
   */
  readonly messageErrors: readonly number[]
}

const DINGTALK_ERRORS = [40_035, 101_002, 430_101, 430_102, 430_103, 430_104, 460_101]
const WECOM_ERRORS = [40_058, 44_004, 45_002]
/** DingTalk or WeCom behind a relay. Other programs use `code`, and 200, for success. */
const RELAYED: ResultCode = {
  fields: ['errcode'],
  messageErrors: [...DINGTALK_ERRORS, ...WECOM_ERRORS],
}

const CODES: Readonly<Partial<Record<TemplateName, ResultCode>>> = {
  dingtalk: { fields: ['errcode'], messageErrors: DINGTALK_ERRORS },
  feishu: { fields: ['code', 'StatusCode'], messageErrors: [19_002, 19_024, 19_036] },
  wecom: { fields: ['errcode'], messageErrors: WECOM_ERRORS },
}

interface Failure {
  /** The reason for the failure. Contains no text from the response. */
  readonly reason: string
  /** True if the content of the message may be the cause. */
  readonly isRejection: boolean
}

/** HTTP statuses that indicate a problem with the message rather than with the endpoint. */
const MESSAGE_ERROR_STATUSES = new Set([400, 413, 415, 422])

/** The longest delay that `Retry-After` can impose, in ms. */
const RETRY_AFTER_MAX_MS = 900_000

/** Maximum number of response characters that are logged. */
const EXCERPT_MAX = 200

/**
 * Minimum length of a webhook URL component that is redacted from logged responses. Shorter
 * components are ordinary words such as `send`, not secrets.
 */
const SECRET_MIN = 9

/** Returns why a delivery failed, or undefined if it succeeded. */
export function deliveryError(
  webhook: Pick<WebhookConfig, 'template' | 'url'>,
  response: WebhookResponse,
): string | undefined {
  const { status, text } = response
  const excerpt = withoutSecrets(text, webhook.url)
    .replaceAll(/[\p{Cc}\s]+/gu, ' ')
    .trim()
    .slice(0, EXCERPT_MAX)
  if (status === 0) return excerpt
  const failure = findFailure(webhook, response)
  return failure && withWarning(webhook, `${failure.reason} ${excerpt}`.trimEnd())
}

/**
 * Like `deliveryError`, but without the response body, so that API users cannot use webhooks to
 * read other servers' responses.
 */
export function redactedDeliveryError(
  webhook: Pick<WebhookConfig, 'template' | 'url'>,
  response: WebhookResponse,
): string | undefined {
  if (response.status === 0) return deliveryError(webhook, response)
  const failure = findFailure(webhook, response)
  return failure && withWarning(webhook, failure.reason)
}

/**
 * Returns true if the webhook rejected the message because of its content. Returns false if the
 * configured template is wrong for the chat service, since every message would then fail.
 */
export function isMessageRejected(
  webhook: Pick<WebhookConfig, 'template' | 'url'>,
  response: WebhookResponse,
): boolean {
  return (
    findFailure(webhook, response)?.isRejection === true && templateWarning(webhook) === undefined
  )
}

/** Returns the response's `Retry-After` delay, capped at 15 minutes, or 0 if it has none. */
export function requestedDelayMs({ retryAfterMs = 0 }: WebhookResponse): number {
  return Math.min(retryAfterMs, RETRY_AFTER_MAX_MS)
}

function withWarning(webhook: Pick<WebhookConfig, 'template' | 'url'>, fault: string): string {
  const warning = templateWarning(webhook)
  return warning === undefined ? fault : `${fault} (${warning})`
}

function isSuccessStatus(status: number): boolean {
  return status >= 200 && status <= 299
}

/**
 * Redacts URL components in a response. Many servers echo unknown paths, and a webhook's path is a
 * credential.
 */
function withoutSecrets(text: string, url: string): string {
  const { username = '', password = '', pathname = '', search = '' } = URL.parse(url) ?? {}
  return [username, password, ...pathname.split('/'), ...search.split(/[?&=]/)]
    .filter((piece) => piece.length >= SECRET_MIN)
    .reduce((left, piece) => left.replaceAll(piece, '***'), text)
}

/** Returns the failure that a response indicates, or undefined if the message was delivered. */
function findFailure(
  { template, url }: Pick<WebhookConfig, 'template' | 'url'>,
  { status, text }: WebhookResponse,
): Failure | undefined {
  const body = asObject(parseJson(text))
  const codes = CODES[requiredTemplate(url) ?? template]
  if (!isSuccessStatus(status)) {
    const hasCode = codes?.fields.some((field) => typeof body[field] === 'number') === true
    const isRejection = hasCode ? isMessageError(body, codes) : MESSAGE_ERROR_STATUSES.has(status)
    return { reason: `status ${status}`, isRejection }
  }
  if (codes === undefined) {
    const { errcode, errmsg } = body
    const isError = typeof errcode === 'number' && errcode !== 0 && !isSuccessStatus(errcode)
    if (!isError || typeof errmsg !== 'string') return undefined
    return { reason: `errcode ${errcode}`, isRejection: isMessageError(body, RELAYED) }
  }
  for (const field of codes.fields) {
    const code = body[field]
    if (code === 0) return undefined
    if (typeof code === 'number') {
      return { reason: `${field} ${code}`, isRejection: isMessageError(body, codes) }
    }
  }
  return {
    reason: `status ${status} without a confirmation from the chat service`,
    isRejection: false,
  }
}

function isMessageError(body: JsonObject, codes: ResultCode): boolean {
  // Feishu has this code both for its rate limit and for a malformed message.
  if (body['code'] === 9_499) return !/too many request/i.test(asString(body['msg']))
  // DingTalk has this code for all its security settings. Only a missing keyword concerns the
  // message.
  if (body['errcode'] === 310_000) return /keyword|关键词/i.test(asString(body['errmsg']))
  return codes.fields.some((field) => codes.messageErrors.includes(Number(body[field])))
}
