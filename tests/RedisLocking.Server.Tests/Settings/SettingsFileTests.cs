using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Settings;

/// <summary>Starts the service as a process, with a settings file for an environment that no other test uses.</summary>
[Tier.System]
public sealed class SettingsFileTests : IDisposable
{
    private readonly string _environment = $"Test{Guid.NewGuid():N}";

    private string FilePath => Path.Combine(AppContext.BaseDirectory, $"appsettings.{_environment}.json");

    public void Dispose() => File.Delete(FilePath);

    [Theory]
    [InlineData("""{ "Service": """, "LineNumber")]
    [InlineData("""{ "a": 1, "a": 2 }""", "duplicate key")]
    public async Task Malformed_settings_file_exits_with_78_and_one_line_that_identifies_the_error(string content, string expected)
    {
        await File.WriteAllTextAsync(FilePath, content);

        var result = await Command.RunAsync("dotnet", [typeof(LockService).Assembly.Location, "--environment", _environment, "--urls=http://127.0.0.1:0"]);

        result.ExitCode.ShouldBe(78, result.Errors);
        var message = result.Errors.Trim().Split('\n').ShouldHaveSingleItem();
        message.ShouldContain(FilePath);
        message.ShouldContain(expected);
    }
}
