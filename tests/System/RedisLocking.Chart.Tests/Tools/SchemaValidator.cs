using System.Text.Json;
using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Tools;

/// <summary>Runs validate.mjs, which validates objects against the Kubernetes schemas. All tests share one process.</summary>
internal sealed class SchemaValidator : IAsyncDisposable
{
    private readonly ServerProcess _process;
    private readonly SemaphoreSlim _gate = new(1);

    private SchemaValidator(ServerProcess process) => _process = process;

    public static SchemaValidator Start(string tools) => new(ServerProcess.StartInteractive(new Command("node", Path.Combine(tools, "validate.mjs"))));

    public async Task<RenderedChart> ReadAsync(string manifest)
    {
        await _gate.WaitAsync();
        try
        {
            await _process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(new { manifest }));
            await _process.StandardInput.FlushAsync();
            var line = await _process.StandardOutput.ReadLineAsync().WithTestTimeout();
            if (line is null)
                throw new InvalidOperationException("validate.mjs exited. See its errors above.");

            var result = JsonNode.Parse(line)!;
            return new RenderedChart(
                [.. result["objects"]!.AsArray().Select(node => new KubeObject(node!.AsObject()))],
                [.. result["errors"]!.AsArray().Select(node => node!.GetValue<string>())]);
        }
        finally
        {
            _gate.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _gate.Dispose();
    }
}
