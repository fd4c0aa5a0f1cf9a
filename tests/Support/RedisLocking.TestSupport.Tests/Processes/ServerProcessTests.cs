namespace RedisLocking.TestSupport.Tests.Processes;

[Tier.System]
public sealed class ServerProcessTests
{
    [Theory]
    [InlineData("Now listening on: http://127.0.0.1:1\nNow listening on: http://127.0.0.1:2")]
    [InlineData("""{"Message":"Now listening on: http://[::]:2","Format":"Now listening on: {address}"}""")]
    public async Task Address_of_a_web_application_is_read_from_a_plain_or_JSON_log(string log)
    {
        var command = new Command("/bin/sh", "-c", """echo "$0"; exec sleep 600""", log);

        var (process, address) = await ServerProcess.StartWebAppAsync(command, candidate => candidate.Port != 1);
        await process.DisposeAsync();

        address.Port.ShouldBe(2);
    }

    [Fact]
    public async Task Web_application_that_exits_during_startup_reports_its_log()
    {
        var command = new Command("/bin/sh", "-c", "echo invalid >&2; exit 3");

        var failure = await Should.ThrowAsync<InvalidOperationException>(() => ServerProcess.StartWebAppAsync(command));

        failure.Message.ShouldEndWith("exited with code 3:\ninvalid\n");
    }

    [Fact]
    public async Task Interactive_process_receives_its_input_and_has_the_reported_ID()
    {
        await using var process = ServerProcess.StartInteractive(new Command("/bin/sh", "-c", "cat; echo $$"));

        await process.StandardInput.WriteLineAsync("typed");
        process.StandardInput.Close();

        (await process.StandardOutput.ReadToEndAsync().WithTestTimeout()).ShouldBe($"typed\n{process.Id}\n");
    }
}
