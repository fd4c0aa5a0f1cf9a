using RedisLocking.Repository.Tests.Packages;

namespace RedisLocking.Repository.Tests.PublicApi;

/// <summary>Checks the API baselines in eng/PublicApi, which the build and <c>dotnet pack</c> compare each library with.</summary>
[Tier.Unit]
public sealed class BaselineTests
{
    private const string Folder = "eng/PublicApi";

    // Without a baseline, 'dotnet pack' compares nothing and succeeds.
    [Fact]
    public void Every_library_with_a_shipped_API_has_a_baseline()
    {
        var librariesWithBaseline = RepositoryFiles.Find(Folder, "baseline.nupkg").Select(GetLibraryName);
        var shippedLibraries = RepositoryFiles.Find(Folder, "PublicAPI.Shipped.txt").Where(ListsAnyApi).Select(GetLibraryName);

        librariesWithBaseline.ShouldBe(shippedLibraries, ignoreOrder: true);
    }

    [Fact]
    public void Every_API_baseline_folder_belongs_to_a_package() =>
        RepositoryFiles.Find(Folder, "*").Select(GetLibraryName).Except(PackedProjects.All.Select(project => project.Name)).ShouldBeEmpty();

    private static bool ListsAnyApi(string file) => RepositoryFiles.Read(file).Trim() != "#nullable enable";

    // The path has the form "eng/PublicApi/{library}/{file}".
    private static string GetLibraryName(string file) => file.Split('/')[2];
}
