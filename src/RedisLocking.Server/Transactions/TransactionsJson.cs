using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Transactions;

/// <summary>
/// The JSON types for transactions. The maximum depth allows 16 nested transactions, with 64 levels in a value of the innermost one. Duplicate properties
/// in a request are rejected.
/// </summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, AllowDuplicateProperties = false, NumberHandling = JsonNumberHandling.Strict, MaxDepth = 128)]
[JsonSerializable(typeof(TransactionBody))]
[JsonSerializable(typeof(TransactionAnswer))]
internal sealed partial class TransactionsJson : JsonSerializerContext;
