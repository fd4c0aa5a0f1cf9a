using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests;

public sealed class PausedWorkerTests : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("redis-locking-workers-");
    private PostgresServer _postgres = null!;
    private RedisServer _redis = null!;

    public async ValueTask InitializeAsync()
    {
        _postgres = await PostgresServer.StartAsync();
        _redis = await RedisServer.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _redis.DisposeAsync();
        await _postgres.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Stale_save_of_a_paused_worker_is_rejected_only_in_a_job_or_inside_RunWithFenceAsync()
    {
        var holdFile = Path.Combine(_directory.FullName, InvoiceWorker.HoldFile);
        await File.WriteAllTextAsync(holdFile, "");
        await using var first = StartWorker(_directory);
        await Eventually.BecomesTrueAsync(HaveAllQueried, "each worker has found no invoice", TestTimeouts.LongOperation);

        first.Pause();
        await using var second = StartWorker(_directory.CreateSubdirectory("second"));
        await second.WaitForExitAsync();
        File.Delete(holdFile);
        first.Resume();
        await first.WaitForExitAsync();

        second.ExitCode.ShouldBe(0, second.Log);
        foreach (var name in (string[])["fenced-job", "fenced-leader", "fenced-lease", "plain-job"])
        {
            first.Log.ShouldContain($"A write under lock '{name}' was rejected");
            first.Log.ShouldContain($"Invoices of {name}: 1");
        }

        first.Log.ShouldContain("Invoices of plain-leader: 2");
        first.Log.ShouldContain("Invoices of plain-lease: 2");

        bool HaveAllQueried() => first.Log.AsSpan().Count(InvoiceWorker.QueriedMessage) == 2 * InvoiceWorker.Kinds.Count;
    }

    [Fact]
    public async Task RunWithFenceAsync_logs_one_warning_in_a_process_without_AddFence()
    {
        await using var worker = StartWorker(_directory, "--OmitAddFence=true");

        await worker.WaitForExitAsync();

        worker.Log.AsSpan().Count("doesn't fence its work, because no context has the fence").ShouldBe(1, worker.Log);
    }

    private ServerProcess StartWorker(DirectoryInfo directory, params string[] settings) => ServerProcess.Start(
        directory.FullName,
        ["dotnet", typeof(InvoiceWorker).Assembly.Location, $"--Invoices={_postgres.ConnectionString}",
            $"--ConnectionStrings:Redis={_redis.ConnectionString}", "--Logging:LogLevel:Default=Warning", .. settings]);
}
