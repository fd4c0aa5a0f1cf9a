using RedisLocking.TestSupport;

[assembly: AssemblyFixture(typeof(RedisLocking.Server.Tests.Clients.ClientTools))]

namespace RedisLocking.Server.Tests.Clients;

/// <summary>Provides the tools that generate and compile clients. Tools/install.sh installs them on first use and caches them.</summary>
public sealed class ClientTools
{
    private readonly Lazy<Task<string>> _folder = new(InstallAsync);

    /// <summary>Returns the node_modules folder with the TypeScript compiler, openapi-typescript and the packages that clients import.</summary>
    internal async Task<string> GetModulesPathAsync() => Path.Combine(await _folder.Value, "node_modules");

    internal async Task<string> GetKiotaPathAsync() => Path.Combine(await _folder.Value, "kiota", "kiota");

    /// <summary>Compiles a TypeScript program with strict checks.</summary>
    /// <returns>The name of the JavaScript file.</returns>
    internal async Task<string> CompileTypeScriptAsync(WorkFolder folder, string code)
    {
        var tools = Path.GetDirectoryName(await GetModulesPathAsync())!;
        folder.Write("main.ts", code);
        folder.Write("package.json", """{ "type": "module" }""");
        File.Copy(Path.Combine(tools, "tsconfig.json"), Path.Combine(folder.Path, "tsconfig.json"), overwrite: true);
        var modules = Path.Combine(folder.Path, "node_modules");
        if (!Directory.Exists(modules))
            Directory.CreateSymbolicLink(modules, await GetModulesPathAsync());

        var compiler = Path.Combine(modules, "typescript", "bin", "tsc");
        (await folder.RunAsync("node", [compiler, "--project", ".", "--skipDefaultLibCheck"])).ShouldSucceed();
        return "main.js";
    }

    private static async Task<string> InstallAsync()
    {
        using var folder = new WorkFolder();
        var installation = await folder.RunAsync("bash", [Path.Combine(RepositoryRoot.Path, "tests/RedisLocking.Server.Tests/Clients/Tools/install.sh")]);
        installation.ShouldSucceed("The client generators could not be installed.");

        // The last line of the script's output is the directory that contains the tools.
        return installation.Output.TrimEnd().Split('\n')[^1];
    }
}
