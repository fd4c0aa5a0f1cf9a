using Payments;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Runs samples/Payments as a process. Its log goes to the same output, so a warning fails the test.</summary>
public sealed class PaymentDemoTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redis-locking-payments-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    [Extended]
    public async Task Demo_prints_the_documented_output_on_a_new_and_an_existing_SQLite_file()
    {
        await VerifyOutputAsync(redis: "", postgres: "");
        await VerifyOutputAsync(redis: "", postgres: "");
    }

    [Fact]
    public async Task Demo_prints_the_documented_output_on_Redis_and_PostgreSQL()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var postgres = await PostgresServer.StartAsync();

        await VerifyOutputAsync(redis.ConnectionString, postgres.ConnectionString);

        _folder.GetFiles().ShouldBeEmpty();
    }

    private async Task VerifyOutputAsync(string redis, string postgres)
    {
        var documented = RepositoryRoot.Read("docs/web/payments.md").Split("```text\n")[1].Split("```")[0];
        string[] settings =
            [$"--ConnectionStrings:Redis={redis}", $"--ConnectionStrings:Postgres={postgres}", "--RedisLocking:OperationDeadline=00:00:10"];

        var result = await new Command("dotnet", [typeof(OrdersDb).Assembly.Location, .. settings]) { WorkingDirectory = _folder.FullName }.RunAsync();

        result.ShouldSucceed();
        result.Output.Trim().ShouldBe(documented.Trim());
    }
}
