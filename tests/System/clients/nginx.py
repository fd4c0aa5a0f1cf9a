"""A real nginx on a loopback port."""

import grp
import os
import pwd
import socket
from pathlib import Path

from servers import PATIENCE, ROOT, Server

_CONFIGURATION = """
user %s %s;
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
    access_log access.log;
    client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; scgi_temp_path .; uwsgi_temp_path .;
    %s
    server {
        listen 127.0.0.1:%d;
        %s
    }
}
"""


class Nginx(Server):
    def __init__(self, folder: Path, locations: str, base_path: str = "", http_directives: str = "") -> None:
        super().__init__(folder)
        self.url = f"http://127.0.0.1:{self.port}{base_path}"
        self.access_log = folder / "access.log"
        user, group = pwd.getpwuid(os.getuid()).pw_name, grp.getgrgid(os.getgid()).gr_name
        (folder / "nginx.conf").write_text(_CONFIGURATION % (user, group, http_directives, self.port, locations))

    def is_ready(self) -> bool:
        try:
            socket.create_connection(("127.0.0.1", self.port), PATIENCE).close()
        except OSError:
            return False
        return True

    def _command(self) -> list[str]:
        program = ROOT / "artifacts/clients/nginx/sbin/nginx"
        assert program.exists(), f"{program} is missing. Run these tests with tests/run.sh clients."
        return [str(program), "-p", str(self._folder), "-c", "nginx.conf", "-e", "stderr"]
