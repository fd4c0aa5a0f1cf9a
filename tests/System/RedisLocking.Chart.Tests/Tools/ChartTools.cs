using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Tools;

/// <summary>Provides Helm and the Kubernetes schema validator to all tests. install.sh installs them if they're missing.</summary>
public sealed class ChartTools : IAsyncLifetime
{
    private readonly string _tempFolder = Directory.CreateTempSubdirectory("redis-locking-helm-").FullName;
    private string? _toolsFolder;
    private SchemaValidator? _validator;

    private SchemaValidator Validator => _validator ?? throw new InvalidOperationException("The fixture was not initialized.");

    internal ImagePrograms Image { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var installation = await Command.RunAsync(
            "bash", [Path.Combine(RepositoryFolder.Root, "tests", "System", "RedisLocking.Chart.Tests", "Tools", "install.sh")]);
        if (installation.ExitCode != 0)
            throw new InvalidOperationException($"The tools of the chart's tests could not be installed:\n{installation.Errors}");

        // The last line of the script's output is the directory that contains the tools.
        _toolsFolder = installation.Output.TrimEnd().Split('\n')[^1];
        Image = await ImagePrograms.InstallAsync(Path.Combine(_tempFolder, "image"));
        _validator = SchemaValidator.Start(_toolsFolder);
    }

    public async ValueTask DisposeAsync()
    {
        if (_validator is not null)
            await _validator.DisposeAsync();
        Directory.Delete(_tempFolder, recursive: true);
    }

    /// <summary>Runs Helm without a cluster, unless a kubeconfig is specified.</summary>
    internal Task<CommandResult> RunHelmAsync(IEnumerable<string> arguments, string? kubeconfig = null)
    {
        var helmPath = Path.Combine(_toolsFolder!, "helm");
        var environment = new Dictionary<string, string>
        {
            ["HELM_CACHE_HOME"] = Path.Combine(_tempFolder, "cache"),
            ["HELM_CONFIG_HOME"] = Path.Combine(_tempFolder, "config"),
            ["HELM_DATA_HOME"] = Path.Combine(_tempFolder, "data"),
            ["KUBECONFIG"] = kubeconfig ?? Path.Combine(_tempFolder, "no-cluster"),
        };
        return Command.RunAsync(helmPath, arguments, environment);
    }

    /// <summary>Renders a chart in the <c>shop</c> namespace, as <c>helm install</c> would. The default is this repository's chart.</summary>
    internal async Task<CommandResult> TryRenderAsync(string values, string? chart = null, string release = "locks")
    {
        var valuesFile = await WriteValuesFileAsync(values);
        return await RunHelmAsync(["template", release, chart ?? RepositoryFolder.Chart, "--namespace", "shop", "--values", valuesFile]);
    }

    internal async Task<RenderedChart> RenderAsync(string values = "", string? chart = null, string release = "locks") =>
        await ReadAsync(await TryRenderAsync(values, chart, release));

    /// <summary>Renders the chart as <c>helm upgrade</c> would in a cluster where it's installed.</summary>
    internal async Task<RenderedChart> RenderUpgradeAsync(string values, string kubeconfig, string release = "locks")
    {
        var valuesFile = await WriteValuesFileAsync(values);
        string[] arguments =
        [
            "template", release, RepositoryFolder.Chart, "--namespace", "shop", "--values", valuesFile,
            "--is-upgrade", "--dry-run=server", "--disable-openapi-validation",
        ];
        var result = await RunHelmAsync(arguments, kubeconfig);
        return await ReadAsync(result);
    }

    /// <summary>Returns the notes that <c>helm install locks</c> prints.</summary>
    internal async Task<string> RenderNotesAsync(string values)
    {
        var valuesFile = await WriteValuesFileAsync(values);
        var result = await RunHelmAsync(["install", "locks", RepositoryFolder.Chart, "--dry-run=client", "--values", valuesFile]);
        result.ExitCode.ShouldBe(0, result.Errors);
        return result.Output.Split("\nNOTES:\n")[1];
    }

    private async Task<string> WriteValuesFileAsync(string values)
    {
        var file = Path.Combine(_tempFolder, $"{Guid.NewGuid():N}.yaml");
        await File.WriteAllTextAsync(file, values);
        return file;
    }

    /// <summary>Parses and validates the output of <c>helm template</c>.</summary>
    internal Task<RenderedChart> ReadAsync(CommandResult rendered)
    {
        rendered.ExitCode.ShouldBe(0, rendered.Errors);
        return Validator.ReadAsync(rendered.Output);
    }
}
