using System.Diagnostics;
using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Runs a single-member etcd on loopback ports. Its data is in /dev/shm if available, so that, like Redis, it doesn't wait for a disk.</summary>
internal sealed class EtcdServer : IAsyncDisposable
{
    private const string SharedMemoryPath = "/dev/shm";

    private readonly Process _process;
    private readonly string _directory;

    private EtcdServer(Process process, string directory, Uri address)
    {
        _process = process;
        _directory = directory;
        Address = address;
    }

    public Uri Address { get; }

    /// <summary>Starts etcd and waits until it's healthy. Returns null if etcd isn't installed.</summary>
    public static async Task<EtcdServer?> TryStartAsync(CancellationToken stop)
    {
        var directory = Directory.Exists(SharedMemoryPath)
            ? Path.Combine(SharedMemoryPath, Path.GetRandomFileName())
            : Directory.CreateTempSubdirectory("etcd-").FullName;
        var clientUrl = GetLoopbackUrl(LoopbackPort.Pick());
        var peerUrl = GetLoopbackUrl(LoopbackPort.Pick());
        string[] arguments =
        [
            "--data-dir", directory, "--listen-client-urls", clientUrl, "--advertise-client-urls", clientUrl,
            "--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", peerUrl, "--initial-cluster", $"default={peerUrl}", "--log-level", "error",
        ];
        Process process;
        try
        {
            process = Process.Start(new ProcessStartInfo("etcd", arguments) { RedirectStandardError = true, RedirectStandardOutput = true })!;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return null;
        }

        // Drain the output, so that etcd never blocks on a full pipe.
        _ = process.StandardError.ReadToEndAsync(stop);
        _ = process.StandardOutput.ReadToEndAsync(stop);
        var server = new EtcdServer(process, directory, new Uri(clientUrl));
        using var http = new HttpClient { BaseAddress = server.Address };
        await Eventually.BecomesTrueAsync(() => IsHealthyAsync(http, stop), "etcd is healthy");
        return server;
    }

    /// <summary>Returns the version of etcd, or null if etcd isn't installed.</summary>
    public static async Task<string?> TryReadVersionAsync(CancellationToken stop)
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo("etcd", "--version") { RedirectStandardOutput = true })!;

            // The first line of the output has the form "etcd Version: 3.4.23".
            var output = await process.StandardOutput.ReadToEndAsync(stop);
            var firstLine = output.Split('\n')[0];
            return firstLine.Split(':')[^1].Trim();
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private static async Task<bool> IsHealthyAsync(HttpClient http, CancellationToken stop)
    {
        try
        {
            return (await http.GetAsync("/health", stop)).IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static string GetLoopbackUrl(int port) => string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}");
}
