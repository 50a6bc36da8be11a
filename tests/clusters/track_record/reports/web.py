"""HTTP requests to a server on the loopback interface."""

import http.client


def request(port: int, path: str, body: str | None = None) -> tuple[int, str]:
    """Sends a GET, or a POST if there is a body. Returns status 0 if no answer comes."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    try:
        connection.request("GET" if body is None else "POST", path, body)
        response = connection.getresponse()
        return response.status, response.read().decode().strip()
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)
    finally:
        connection.close()
