/**
 * The loopback address from which a server tests its own TCP listeners. They close such a
 * connection at once, so that it is not counted and displaces no client.
 */
export const SELF_TEST_SOURCE = '127.202.25.1'
