using System.Diagnostics;
using System.Globalization;
using System.Reflection;

namespace RedisLocking.TestSupport;

/// <summary>One run of RedisLocking.TestGarnet. It needs no shell, and ends by itself when this process closes its input.</summary>
internal sealed class GarnetProcess : IServerRun
{
    private static readonly string Built =
        typeof(GarnetProcess).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(one => one.Key == "TestGarnet").Value!;

    private readonly Process _process;
    private readonly Task<string> _errors;

    private GarnetProcess(Process process) => (_process, _errors) = (process, process.StandardError.ReadToEndAsync());

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    public string Log => HasExited ? _errors.GetAwaiter().GetResult() : "";

    public static GarnetProcess Start(int port) => new(Process.Start(
        new ProcessStartInfo("dotnet", [Built, port.ToString(CultureInfo.InvariantCulture)]) { RedirectStandardInput = true, RedirectStandardError = true })!);

    public void Pause() => ProcessSignals.Pause(Id);

    public void Resume() => ProcessSignals.Resume(Id);

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync().WithPatience();
        _process.Dispose();
    }
}
