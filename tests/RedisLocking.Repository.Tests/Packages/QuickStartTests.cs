using System.Net;
using RedisLocking.Repository.Tests.Projects;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Verifies that the README's commands and program produce an application with a working lock.</summary>
[Collection(nameof(SharedClone))]
[Tier.System]
public sealed class QuickStartTests(PackedClone clone)
{
    private static readonly ProjectFile Versions = ProjectFile.Read("Directory.Packages.props");

    private static readonly string MinClientVersion = Versions.GetProperty("LeastStackExchangeRedisVersion")!;
    private static readonly string LatestClientVersion = Versions.GetProperty("StackExchangeRedisVersion")!;

    [Fact]
    public Task Quick_start_accepts_one_of_ten_concurrent_requests_in_a_new_application() =>
        AssertQuickStartWorksAsync("Shop", pinnedClientVersion: null, expectedClientVersion: MinClientVersion);

    [Fact]
    public Task Quick_start_works_with_the_latest_Redis_client() =>
        AssertQuickStartWorksAsync("ShopOnNewest", pinnedClientVersion: LatestClientVersion, expectedClientVersion: LatestClientVersion);

    [Fact]
    public Task Quick_start_works_with_the_minimum_supported_Redis_client() =>
        AssertQuickStartWorksAsync("ShopOnOldest", pinnedClientVersion: MinClientVersion, expectedClientVersion: MinClientVersion);

    private async Task AssertQuickStartWorksAsync(string name, string? pinnedClientVersion, string expectedClientVersion)
    {
        var assembly = await InstallAsync(name, pinnedClientVersion);
        var dependencies = await File.ReadAllTextAsync(Path.ChangeExtension(assembly, "deps.json"));
        dependencies.ShouldContain($"\"StackExchange.Redis/{expectedClientVersion}\"");

        await using var redis = await RedisServer.StartAsync();
        await using var first = await ShopProcess.StartAsync(assembly, redis.ConnectionString);
        await using var other = await ShopProcess.StartAsync(assembly, redis.ConnectionString);
        // Warm up both processes, because a first request can take longer than the program holds the lock.
        await Task.WhenAll(first.WarmUpAsync(1), other.WarmUpAsync(2));

        var statusCodes = await Task.WhenAll(Enumerable.Range(0, 10).Select(index => (index % 2 == 0 ? first : other).PayAsync(42)));

        statusCodes.ShouldBe([HttpStatusCode.OK, .. Enumerable.Repeat(HttpStatusCode.Conflict, 9)], ignoreOrder: true);

        // Without Redis, the endpoint must reject the request instead of running it without the lock.
        await redis.KillAsync();
        (await first.PayAsync(42)).ShouldBe(HttpStatusCode.ServiceUnavailable);
    }

    /// <summary>Creates and builds the application.</summary>
    /// <returns>The path of the application's assembly.</returns>
    private async Task<string> InstallAsync(string name, string? pinnedClientVersion)
    {
        var folder = clone.CreateEmptyFolder(name);
        await clone.RunAsync(folder, "dotnet new web --no-restore");
        if (pinnedClientVersion is not null)
        {
            var project = Path.Combine(folder, $"{name}.csproj");
            var reference = $"""  <ItemGroup><PackageReference Include="StackExchange.Redis" Version="{pinnedClientVersion}" /></ItemGroup>""";
            var projectXml = await File.ReadAllTextAsync(project);
            await File.WriteAllTextAsync(project, projectXml.Replace("</Project>", $"{reference}\n</Project>", StringComparison.Ordinal));
        }

        await clone.AddFeedAsync(folder);
        await clone.RunAsync(folder, string.Join(" && ", QuickStart.GetAddPackageCommands(QuickStart.Readme)));
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), QuickStart.Program);
        (await clone.RunAsync(folder, "dotnet build --output built")).ShouldContain("0 Warning(s)");
        return Path.Combine(folder, "built", $"{name}.dll");
    }
}
