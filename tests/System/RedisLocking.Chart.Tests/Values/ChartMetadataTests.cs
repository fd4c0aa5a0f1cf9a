using System.Xml.Linq;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Values;

public sealed class ChartMetadataTests
{
    [Fact]
    public void Chart_has_the_same_authors_as_the_NuGet_packages()
    {
        var properties = XDocument.Load(Path.Combine(RepositoryFolder.Root, "Directory.Build.props"));

        var chart = ValuesFile.Read(File.ReadAllText(RepositoryFolder.InChart("Chart.yaml")));

        var maintainer = chart["maintainers"].Items().ShouldHaveSingleItem();
        maintainer.Text("name").ShouldBe(properties.Descendants("Authors").Single().Value);
    }
}
