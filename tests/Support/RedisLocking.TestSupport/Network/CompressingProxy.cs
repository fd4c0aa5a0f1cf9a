using System.Net;

namespace RedisLocking.TestSupport;

/// <summary>Runs nginx as a reverse proxy that compresses JSON responses with gzip, which makes their entity tags weak.</summary>
public sealed class CompressingProxy : IAsyncDisposable
{
    private readonly string _directory;
    private readonly ServerProcess _process;

    private CompressingProxy(string program, Uri upstream)
    {
        var port = LoopbackPort.Pick();
        _directory = Directory.CreateTempSubdirectory("nginx-").FullName;
        File.WriteAllText(Path.Combine(_directory, "nginx.conf"), CreateConfiguration(port, upstream));
        _process = ServerProcess.Start(_directory, program, "-p", _directory, "-c", "nginx.conf");
        Http = new HttpClient(new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.GZip }) { BaseAddress = new($"http://127.0.0.1:{port}") };
    }

    /// <summary>Gets a client for the proxy that accepts gzip.</summary>
    public HttpClient Http { get; }

    /// <summary>Starts a proxy for the specified web server.</summary>
    public static async Task<CompressingProxy> StartAsync(Uri upstream)
    {
        var proxy = new CompressingProxy(FindProgram(), upstream);
        try
        {
            await Eventually.BecomesTrueAsync(proxy.IsListening, "nginx is listening", TestTimeouts.LongOperation);
            return proxy;
        }
        catch
        {
            await proxy.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _process.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private static string FindProgram()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        return folders.Append("/usr/sbin").Select(folder => Path.Combine(folder, "nginx")).FirstOrDefault(File.Exists)
            ?? throw new InvalidOperationException("This test requires nginx, which was not found on this machine. Run 'tests/run.sh install'.");
    }

    // nginx runs as a single process, and writes only to its directory. Some builds have a default group that doesn't exist, so the user is explicit.
    private static string CreateConfiguration(int port, Uri upstream) =>
        $$"""
        daemon off;
        master_process off;
        user {{Environment.UserName}};
        pid nginx.pid;
        error_log stderr;
        events {}
        http {
            access_log off;
            client_body_temp_path body;
            proxy_temp_path proxy;
            fastcgi_temp_path fastcgi;
            uwsgi_temp_path uwsgi;
            scgi_temp_path scgi;
            gzip on;
            gzip_types application/json;
            gzip_min_length 1;
            server {
                listen 127.0.0.1:{{port}};
                location / { proxy_pass http://{{upstream.Authority}}; proxy_http_version 1.1; }
            }
        }
        """;

    // nginx writes its PID file after it has opened the port.
    private bool IsListening()
    {
        if (_process.HasExited)
            throw new InvalidOperationException($"nginx failed to start: {_process.Log}");
        return File.Exists(Path.Combine(_directory, "nginx.pid"));
    }
}
