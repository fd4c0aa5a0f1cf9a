using RedisLocking.Repository.Tests.Packages;

namespace RedisLocking.Repository.Tests.PublicApi;

/// <summary>Checks the folders in eng/PublicApi, whose text files the build compares each library with.</summary>
[Tier.Unit]
public sealed class PublicApiFolderTests
{
    [Fact]
    public void Every_public_API_folder_belongs_to_a_package() =>
        RepositoryFiles.Find("eng/PublicApi", "*").Select(GetLibraryName).Except(PackedProjects.All.Select(project => project.Name)).ShouldBeEmpty();

    // The path has the form "eng/PublicApi/{library}/{file}".
    private static string GetLibraryName(string file) => file.Split('/')[2];
}
