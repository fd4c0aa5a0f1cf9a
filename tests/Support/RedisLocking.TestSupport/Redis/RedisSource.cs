using DotNet.Testcontainers.Builders;
using Xunit;

namespace RedisLocking.TestSupport;

/// <summary>
/// Selects how test servers run: with redis-server, Docker, or Garnet, in that order of preference. <c>REDIS_TEST_SOURCE</c> overrides the selection,
/// and <c>REDIS_TEST_IMAGE</c> specifies the Docker image.
/// </summary>
internal static class RedisSource
{
    public const string NeedsRealRedis =
        "Garnet lacks what this test uses. Install redis-server ('apt-get install redis-server', 'brew install redis'), or start Docker.";

    private const string Program = "redis-server";
    private const string Docker = "docker";
    private const string Garnet = "garnet";

    // Editors and CI agents often omit /usr/local/bin and the Homebrew folder from PATH.
    private static readonly string[] DefaultFolders = ["/usr/bin", "/usr/local/bin", "/opt/homebrew/bin"];

    private static readonly Lazy<Task<string>> SelectedSource = new(SelectSourceAsync);

    private static string? ConfiguredImage => GetVariable("REDIS_TEST_IMAGE");

    private static string Image => ConfiguredImage ?? "redis:7.0";

    /// <summary>Returns the selected source, as a value of <c>REDIS_TEST_SOURCE</c>.</summary>
    public static Task<string> GetNameAsync() => SelectedSource.Value;

    /// <summary>Fails a test whose tier doesn't allow Redis, and skips a test that the selected server doesn't support.</summary>
    public static async Task RequireSupportedTestAsync(RedisServerOptions options)
    {
        RunningTest.RequireTier(TestTier.Redis, "uses a Redis");
        var hasDefaultOptions = options is { Password: null, AppendOnly: false, ExtraArguments: [], SentinelConfiguration: null };
        var source = await SelectedSource.Value;
        if (source == Garnet && (RunningTest.IsNotForGarnet || !hasDefaultOptions))
            Assert.Skip(NeedsRealRedis);
    }

    public static async Task<IRunningServer> StartAsync(int port, string directory, IReadOnlyList<string> arguments)
    {
        var source = await SelectedSource.Value;
        switch (source)
        {
            case Program:
                var program = FindProgram() ?? throw new InvalidOperationException($"PATH has no {Program}.");
                return ServerProcess.StartRedis(directory, [program, .. arguments]);
            case Docker when RunningTest.IsAtLeast(TestTier.System):
                return await RedisContainer.StartOnHostNetworkAsync(Image, directory, arguments);
            case Docker:
                return await RedisContainer.StartAsync(Image, port, directory, arguments);
            default:
                return await RunningGarnetServer.StartAsync(port);
        }
    }

    private static async Task<string> SelectSourceAsync()
    {
        var configured = GetVariable("REDIS_TEST_SOURCE");
        if (configured is Program or Docker or Garnet)
            return configured;
        if (configured is not null)
            throw new InvalidOperationException($"REDIS_TEST_SOURCE is '{configured}'; it must be {Program}, {Docker} or {Garnet}.");
        if (ConfiguredImage is not null)
            return Docker;
        if (FindProgram() is not null)
            return Program;

        var isDockerAvailable = await DockerWorksAsync();
        return isDockerAvailable ? Docker : Garnet;
    }

    private static string? FindProgram() => (GetVariable("PATH") ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Concat(DefaultFolders)
        .Select(folder => Path.Combine(folder, Program))
        .FirstOrDefault(File.Exists);

    // A running daemon might support only Windows containers or be unable to pull the image, so try to start a container.
    private static async Task<bool> DockerWorksAsync()
    {
        try
        {
            await using var trial = await RedisContainer.StartAsync(Image, LoopbackPort.Pick(), directory: null, []);
            return true;
        }
        catch (Exception unusable) when (unusable is DockerUnavailableException or global::Docker.DotNet.DockerApiException or HttpRequestException)
        {
            return false;
        }
    }

    private static string? GetVariable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
