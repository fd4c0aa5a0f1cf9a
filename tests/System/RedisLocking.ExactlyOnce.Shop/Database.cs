namespace RedisLocking.ExactlyOnce.Shop;

public enum Database
{
    PostgreSql,
    MySql,
    Sqlite,
    MongoDB,
}
