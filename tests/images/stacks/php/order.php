<?php
// Stores an order with the size of its uploaded receipt, and lowers the stock.
$db = new PDO('mysql:host=db;dbname=shop', 'root', getenv('DB_PASSWORD'));
$isFixed = getenv('FIXED') === 'yes';
if ($isFixed) {
    $db->beginTransaction();
}
$insert = $db->prepare('insert ignore into orders values (?, ?)');
$insert->execute([$_POST['id'], $_FILES['receipt']['size']]);
if ($insert->rowCount() > 0) {
    $db->exec('update stock set amount = amount - 1');
}
if ($isFixed) {
    $db->commit();
}
http_response_code($_FILES['receipt']['size'] === 4 ? 201 : 422);
