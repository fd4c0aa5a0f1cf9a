namespace DuplicateRegistrations.Processes;

/// <summary>Runs the points service and the API servers of one run, each in a separate process.</summary>
internal sealed class RegistrationSite : IAsyncDisposable
{
    /// <summary>The delay between checking for a user and storing it, which simulates password hashing. Both runs use the same delay.</summary>
    public static readonly TimeSpan ThinkTime = TimeSpan.FromMilliseconds(20);

    private readonly List<WebServer> _processes = [];

    private RegistrationSite()
    {
    }

    public Uri PointsService { get; private set; } = null!;

    public IReadOnlyList<Uri> Apis { get; private set; } = [];

    /// <param name="servers">The number of API servers.</param>
    /// <param name="useLock">Whether the servers acquire the lock.</param>
    /// <param name="redis">The Redis endpoint.</param>
    /// <param name="keySpace">The key prefix for this run.</param>
    /// <param name="cancellationToken">Cancels the startup and stops the processes.</param>
    public static async Task<RegistrationSite> StartAsync(
        int servers, bool useLock, string redis, string keySpace, CancellationToken cancellationToken)
    {
        var storage = new Dictionary<string, string> { ["ConnectionStrings:Redis"] = redis, ["KeySpace"] = keySpace };
        var site = new RegistrationSite();
        try
        {
            site.PointsService = await site.StartAsync("PointsService", storage, cancellationToken);

            var settings = new Dictionary<string, string>(storage)
            {
                ["Points:BaseUrl"] = site.PointsService.ToString(),
                ["Registration:UseLock"] = useLock.ToString(),
                ["Registration:ThinkTime"] = ThinkTime.ToString("c"),
            };
            var starting = Enumerable.Range(0, servers).Select(_ => site.StartAsync("UserRegistration", settings, cancellationToken));
            site.Apis = await Task.WhenAll(starting);
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_processes.Select(process => process.DisposeAsync().AsTask()));

    private async Task<Uri> StartAsync(string name, IReadOnlyDictionary<string, string> settings, CancellationToken cancellationToken)
    {
        var process = await WebServer.StartAsync(name, settings, cancellationToken);
        lock (_processes)
            _processes.Add(process);
        return process.Address;
    }
}
