using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Tables;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

/// <summary>Compares the check for a missing SQLite file with what the driver does.</summary>
[Tier.Unit]
public sealed class SqliteFileTests : IDisposable
{
    private const string DataDirectory = "DataDirectory";

    // A relative path can't lead to another drive, so the folder is below the current directory.
    private readonly DirectoryInfo _folder = Directory.CreateDirectory($"sqlite files {Guid.NewGuid():N}");

    public void Dispose()
    {
        // The data directory affects only relative paths, which no other test class uses.
        AppDomain.CurrentDomain.SetData(DataDirectory, null);
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("Data Source={full}/shop.db")]
    [InlineData("DataSource={full}/shop.db;Cache=Shared")]
    [InlineData("Filename=\"{full}/shop;1.db\"")]
    [InlineData("Data Source={relative}/shop.db")]
    [InlineData("Data Source=./{relative}/../{relative}/shop.db")]
    [InlineData("Data Source=file:{relative}/shop.db")]
    [InlineData("Data Source=file:{relative}/sh%6Fp.db?cache=shared&mode=rwc#fragment")]
    [InlineData("Data Source=file:{uri}/shop.db")]
    [InlineData("Data Source=file://{uri}/shop.db")]
    [InlineData("Data Source=file://localhost{uri}/shop.db")]
    public void File_is_missing_until_the_driver_has_created_it(string format) => ShouldBeMissingUntilOpened(Format(format));

    [Theory]
    [InlineData("Data Source=|DataDirectory|shop.db")]
    [InlineData("Data Source=|datadirectory|shop.db")]
    [InlineData("Data Source=shop.db")]
    [InlineData("Data Source={full}/shop.db")]
    [InlineData("Data Source=file:{relative}/shop.db")]
    public void File_is_missing_until_the_driver_has_created_it_if_a_data_directory_is_set(string format)
    {
        AppDomain.CurrentDomain.SetData(DataDirectory, _folder.FullName);

        ShouldBeMissingUntilOpened(Format(format));
    }

    [Theory]
    [InlineData("Data Source=")]
    [InlineData("Data Source=:memory:")]
    [InlineData("Data Source={full}/shop.db;Mode=Memory;Cache=Shared")]
    [InlineData("Data Source={full}/shop.db;mode=memory")]
    [InlineData("Data Source=file:")]
    [InlineData("Data Source=file::memory:?cache=shared")]
    [InlineData("Data Source=file:{relative}/shop.db?cache=shared&mode=memory")]
    [InlineData("Data Source=file:{uri}/shop.db?vfs=memdb")]
    [InlineData("Data Source={full}/shop.db;Vfs=memdb")]
    public void Database_without_a_file_is_never_missing(string format)
    {
        using var db = CreateContext(Format(format));

        SqliteFile.IsMissing(db).ShouldBeFalse();

        db.Database.OpenConnection();
        _folder.GetFiles().ShouldBeEmpty();
    }

    [Fact]
    public void File_is_not_reported_as_missing_if_an_interceptor_sets_the_path()
    {
        using var db = CreateContext(Format("Data Source={full}/placeholder.db"), new AsyncTenantSelector(Format("Data Source={full}/tenant.db")));

        SqliteFile.IsMissing(db).ShouldBeFalse();
    }

    [Fact]
    public void File_is_missing_despite_interceptors_that_run_only_after_the_connection_has_opened() =>
        ShouldBeMissingUntilOpened(Format("Data Source={full}/shop.db"), new DerivedObserver(), new ImplementingObserver());

    private static ShopDb CreateContext(string connectionString, params IInterceptor[] interceptors) =>
        new(new DbContextOptionsBuilder<ShopDb>().UseSqlite(connectionString).AddInterceptors(interceptors).IgnoreManyProviders().Options);

    private void ShouldBeMissingUntilOpened(string connectionString, params IInterceptor[] interceptors)
    {
        using var db = CreateContext(connectionString, interceptors);
        SqliteFile.IsMissing(db).ShouldBeTrue();
        _folder.GetFiles().ShouldBeEmpty();

        using (var connection = new SqliteConnection(connectionString))
            connection.Open();

        _folder.GetFiles().ShouldHaveSingleItem();
        SqliteFile.IsMissing(db).ShouldBeFalse();
    }

    private string Format(string format) => $"{format};Pooling=False"
        .Replace("{full}", _folder.FullName, StringComparison.Ordinal)
        .Replace("{relative}", _folder.Name, StringComparison.Ordinal)
        .Replace("{uri}", new Uri(_folder.FullName).AbsoluteUri["file://".Length..], StringComparison.Ordinal);

    private sealed class DerivedObserver : DbConnectionInterceptor;

    private sealed class ImplementingObserver : IDbConnectionInterceptor;
}
