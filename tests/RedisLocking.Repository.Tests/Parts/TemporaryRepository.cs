using RedisLocking.Repository.Tests.Packages;

namespace RedisLocking.Repository.Tests.Parts;

/// <summary>A Git repository with copies of some of this repository's files.</summary>
internal sealed class TemporaryRepository : IDisposable
{
    private static readonly Dictionary<string, string> GitEnvironment = new()
    {
        ["GIT_CONFIG_GLOBAL"] = "/dev/null",
        ["GIT_AUTHOR_NAME"] = "Tests",
        ["GIT_AUTHOR_EMAIL"] = "tests@localhost",
        ["GIT_COMMITTER_NAME"] = "Tests",
        ["GIT_COMMITTER_EMAIL"] = "tests@localhost",
    };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redislocking-changed-");

    /// <summary>Creates the repository with the test runner, the table of parts and the test project files.</summary>
    public Task InitializeAsync() => InitializeAsync(
    [
        ".gitignore", "tests/run.sh", PartTable.Path,
        .. RepositoryFiles.Find("tests/Support/parts", "*.sh"),
        .. RepositoryFiles.Find("tests", "*.csproj"),
    ]);

    /// <summary>Creates the repository with one commit on the branch <c>main</c>.</summary>
    public async Task InitializeAsync(IEnumerable<string> files)
    {
        foreach (var file in files)
            File.Copy(RepositoryFiles.FullPath(file), PreparePath(file));

        await RunAsync("git init --quiet --initial-branch main");
        await CommitAsync();
    }

    /// <summary>Creates a file, or appends a line to it.</summary>
    public void Change(string file) => File.AppendAllText(PreparePath(file), "# Changed.\n");

    public string Read(string file) => File.ReadAllText(Path.Combine(_folder.FullName, file));

    public Task CommitAsync() => RunAsync("git add --all && git commit --quiet --message Change");

    public Task<string> RunAsync(string command) => CommandLine.RunAsync(_folder.FullName, command, GitEnvironment);

    public Task<(int ExitCode, string Output)> TryRunAsync(string command) => CommandLine.TryRunAsync(_folder.FullName, command, GitEnvironment);

    /// <summary>Returns the targets that <c>tests/run.sh changed</c> selects.</summary>
    public async Task<string[]> GetSelectedTargetsAsync(string arguments = "HEAD")
    {
        var output = await RunAsync($"tests/run.sh changed --list {arguments} 2>/dev/null");
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private string PreparePath(string file)
    {
        var path = Path.Combine(_folder.FullName, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}
