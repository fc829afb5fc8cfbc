/**
 * Why an upstream server is down. `refusing` covers every unusable response, such as REFUSED,
 * SERVFAIL or a referral. `looping` means that the server is Cairn itself or forwards back to it.
 */
export type UpstreamFailure = 'silent' | 'unreachable' | 'refusing' | 'looping'
