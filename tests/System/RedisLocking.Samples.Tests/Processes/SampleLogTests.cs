using System.Reflection;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests;

/// <summary>
/// Verifies that the library logs no warning while a sample starts, does its first work and shuts down. Transfers has no logger, PointsService doesn't
/// use the library, and DuplicateRegistrations runs UserRegistration.
/// </summary>
public sealed class SampleLogTests(RedisServerFixture redis) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redislocking-sample-");

    [Theory]
    [InlineData("UserRegistration", "users", false)]
    [InlineData("UserRegistration", "users", true)]
    [InlineData("Identity", "register", false)]
    [InlineData("Identity", "register", true)]
    [InlineData("DocumentEditor", "api/documents/1/edit", false)]
    [InlineData("DocumentEditor", "api/documents/1/edit", true)]
    public async Task Web_sample_logs_no_warning_for_its_first_request(string sample, string path, bool usesRedis)
    {
        var (process, address) = await ServerProcess.StartWebAppAsync(CreateCommand(sample, usesRedis, "--urls=http://127.0.0.1:0"));
        await using var application = process;

        // Each sample reads the parts of the request that it needs.
        using var http = new HttpClient(new HttpClientHandler { UseCookies = false }) { BaseAddress = address };
        http.DefaultRequestHeaders.Add("Cookie", "stand-in-user=ann");
        http.DefaultRequestHeaders.Add("Idempotency-Key", "1");
        using var response = await http.PostAsJsonAsync(path, new { userName = "Ann", email = "ann@example.com", password = "Right-1-password" });

        response.IsSuccessStatusCode.ShouldBeTrue(application.Log);
        (await application.StopAndFindLibraryWarningsAsync()).ShouldBeEmpty();
    }

    // The job isn't due during the test, because a shutdown could interrupt a run.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task NightlyJob_logs_no_warning_while_it_schedules_its_job(bool usesRedis)
    {
        var inTwelveHours = TimeProvider.System.GetUtcNow().AddHours(12);
        await using var application = ServerProcess.Start(CreateCommand("NightlyJob", usesRedis, $"--Cron=0 {inTwelveHours.Hour} * * *"));

        await Eventually.BecomesTrueAsync(
            () => application.Log.Contains("next due at", StringComparison.Ordinal), "the job is scheduled", TestTimeouts.LongOperation);

        (await application.StopAndFindLibraryWarningsAsync()).ShouldBeEmpty();
    }

    // Shows that the other tests would detect a warning.
    [Fact]
    public async Task Sample_logs_a_warning_for_an_unknown_setting()
    {
        var command = CreateCommand("DocumentEditor", usesRedis: true, "--urls=http://127.0.0.1:0", "--RedisLocking:Deadlocks:Color=red");
        var (process, _) = await ServerProcess.StartWebAppAsync(command);
        await using var application = process;

        (await application.StopAndFindLibraryWarningsAsync()).ShouldHaveSingleItem().ShouldContain("Color");
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private Command CreateCommand(string sample, bool usesRedis, params string[] arguments)
    {
        // The long timeouts prevent warnings on a busy machine.
        var connectionString = usesRedis ? $"{redis.Server.ConnectionString},connectTimeout=60000" : "";
        string[] settings =
        [
            $"--ConnectionStrings:Redis={connectionString}",
            $"--RedisLocking:OperationDeadline={TestTimeouts.ServerCall:c}",
            $"--RedisLocking:KeyPrefix={_folder.Name}",
            $"--KeySpace={_folder.Name}",
        ];
        return new Command("dotnet", [Assembly.Load(sample).Location, .. arguments, .. settings]) { WorkingDirectory = _folder.FullName };
    }
}
