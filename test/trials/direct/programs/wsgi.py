"""An instance for gunicorn, and its settings file. It answers with the variable ADDRESS."""

import os

threads = 4


def app(environ, start_response):
    start_response("200 OK", [])
    return [os.environb[b"ADDRESS"]]


# recipe:age-gunicorn
