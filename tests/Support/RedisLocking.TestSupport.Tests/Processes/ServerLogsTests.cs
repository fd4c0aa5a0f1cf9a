namespace RedisLocking.TestSupport.Tests.Processes;

[Tier.System]
public sealed class ServerLogsTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Disposing_a_server_adds_the_last_lines_of_its_log_to_the_test_output()
    {
        var server = await RunServerAsync();

        await server.DisposeAsync();

        var lines = output.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lines[0].ShouldBe("--- Log of seq 1001 1100");
        lines[^1].ShouldBe("| 1100");
        lines.Length.ShouldBe(1 + ServerLogs.MaxLines);
    }

    [Fact]
    public async Task Log_of_a_server_that_is_not_disposed_is_added_only_if_the_test_fails()
    {
        await using var server = await RunServerAsync();

        ServerLogs.OnTestMethodEnded(TestContext.Current.Test!, hasFailed: false);
        output.Output.ShouldBeEmpty();

        // The server has outlived the test that started it, like the server of a fixture.
        ServerLogs.OnTestMethodEnded(TestContext.Current.Test!, hasFailed: true);
        output.Output.ShouldContain("--- Log of the shared server seq 1001 1100");
    }

    [Fact]
    public async Task Text_that_is_invalid_in_the_XML_report_is_replaced_in_the_test_output()
    {
        var server = ServerProcess.Start(new Command("printf", @"a]]>b\033[1m\000\377"));
        await server.WaitForExitAsync();

        await server.DisposeAsync();

        output.Output.ShouldEndWith("| a]] >b?[1m??\n");
    }

    private static async Task<ServerProcess> RunServerAsync()
    {
        var server = ServerProcess.Start(new Command("seq", "1001", "1100"));
        await server.WaitForExitAsync();
        return server;
    }
}
