"""An instance for uvicorn. It answers with the variable ADDRESS."""

import os


async def app(scope, receive, send):
    if scope["type"] == "http":
        await send({"type": "http.response.start", "status": 200})
        await send({"type": "http.response.body", "body": os.environb[b"ADDRESS"]})


# recipe:age-uvicorn
